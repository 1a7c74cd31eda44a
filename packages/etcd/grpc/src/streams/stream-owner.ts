// What a stream needs from its connection.
import type { Socket } from 'node:net';
import type { GrpcOptions } from '../api/options.js';
import type { FrameSender } from './sender.js';
import type { Stream } from './stream.js';

export interface StreamOwner {
  readonly options: GrpcOptions;
  readonly sender: FrameSender;
  readonly socket: Socket;
  /** Removes a stream that has finished sending. */
  remove(stream: Stream): void;
  /** Ends a stream with RST_STREAM instead of a response. */
  reset(stream: Stream, code: number): void;
  setHeldBytes(stream: Stream, bytes: number): void;
  /** Returns flow-control credit to the client for the data received on the stream, once a WINDOW_UPDATE is due. */
  replenishWindow(stream: Stream): void;
}
