// Opens a peer connection: dials, sends the hello and reads the response. The connection is up only
// after the response, because even a paused process accepts TCP connections.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { serverIdentityOptions, systemErrorCode, unbracketHost } from '@corral/kit';
import type { Clock, DialOptions } from '@corral/kit';
import { decodeHelloResponse, encodeJson, frameType, decodeLevel } from './codec.js';
import type { Hello, HelloResponse } from './codec.js';
import { FrameReader, encodeFrameHeader, magic } from './frame.js';

export type DialResult =
  | {
      readonly kind: 'up';
      readonly socket: Socket;
      /** The bytes that arrived after the handshake response. */
      readonly rest: Buffer;
      /** A lower bound on the difference between the two members' clocks, which allows for the round-trip time. */
      readonly clockDifferenceMs: number;
      /** The peer's `formatLevel`, which says what kinds of log entries it supports. */
      readonly level: number;
      /** The peer reports that this member has started before. */
      readonly hasStarted: boolean;
      /** If both sides dialed at once, the ID of the connection attempt that the peer abandoned. */
      readonly abandonedDial: number | undefined;
    }
  /** The peer runs a version that is too old for this cluster. */
  | { readonly kind: 'outdated' }
  | { readonly kind: 'rejected'; readonly response: HelloResponse & { readonly ok: false } }
  /** The connection was refused: the process has exited or has not started yet. */
  | { readonly kind: 'connection-refused' }
  /** The peer closed the connection, did not respond or was unreachable. Its process may or may not be running. */
  | {
      readonly kind: 'failed';
      readonly reason: string;
      /** The peer reset or closed the connection before it responded. */
      readonly closedByPeer: boolean;
    };

/**
 * How long to wait for the handshake response. It is as generous as etcd's, because peers can be
 * far apart. (etcd 3.4, rafthttp/transport.go, ConnReadTimeout)
 */
export const handshakeTimeoutMs = 5_000;
/** Added to the election timeout to get the dial timeout. (etcd 3.4, etcdserver/config.go, peerDialTimeout) */
const dialExtraMs = 1_000;
const helloBytesMax = 64 * 1024;

/** Dials one peer URL and performs the handshake. Never rejects. */
export function dialPeer(options: {
  readonly url: string;
  /**
   * Builds the hello. It is called only once the socket is connected, so that the hello has the
   * latest information about the peer.
   */
  readonly hello: () => Hello;
  readonly clock: Clock;
  readonly dialOptions: DialOptions;
  readonly electionTimeoutMs: number;
  /** The lowest entry level that the peer must support. */
  readonly levelMin: number;
  readonly onSocket: (socket: Socket) => void;
}): Promise<DialResult> {
  return new Promise((resolve) => {
    const { socket, upEvent } = openSocket(options.url, options.dialOptions);
    options.onSocket(socket);
    let settled = false;
    let helloSentAt = Infinity;
    const dialTimeoutMs = dialExtraMs + options.electionTimeoutMs;
    let timer = options.clock.setTimer(dialTimeoutMs, () => settle(dialFailure('dial timed out')));
    const settle = (result: DialResult): void => {
      if (settled) return;
      settled = true;
      timer.cancel();
      socket.removeAllListeners();
      if (result.kind !== 'up') discardSocket(socket);
      resolve(result);
    };
    socket.on(upEvent, () => {
      timer.cancel();
      timer = options.clock.setTimer(handshakeTimeoutMs, () =>
        settle(dialFailure('no response to the handshake')),
      );
      helloSentAt = options.clock.wallTime();
      const { type, parts } = encodeJson(frameType.hello, options.hello());
      socket.write(Buffer.concat([magic, encodeFrameHeader(type, parts), ...parts]));
    });
    socket.on('error', (error) => {
      const isRefused = systemErrorCode(error) === 'ECONNREFUSED';
      const isReset = systemErrorCode(error) === 'ECONNRESET';
      settle(
        isRefused
          ? { kind: 'connection-refused' }
          : { ...dialFailure(error.message), closedByPeer: isReset },
      );
    });
    socket.on('close', () =>
      settle({ ...dialFailure('closed before the handshake'), closedByPeer: true }),
    );
    readHelloResponse(socket, options.levelMin, settle, (wallTime) => {
      return Math.max(0, helloSentAt - wallTime, wallTime - options.clock.wallTime());
    });
  });
}

function openSocket(
  url: string,
  { dialMap, dialPorts, secureContext, takesAnyCertificate }: DialOptions,
): { readonly socket: Socket; readonly upEvent: 'connect' | 'secureConnect' } {
  const { protocol, hostname, port } = new URL(url);
  const name = unbracketHost(hostname);
  const secure = protocol === 'https:';
  const peerPort = Number(port === '' ? (secure ? 443 : 80) : port);
  const target = { host: dialMap(name), port: dialPorts?.get(peerPort) ?? peerPort, noDelay: true };
  if (!secure) return { socket: connect(target), upEvent: 'connect' };
  const socket = connectTls({
    ...target,
    ...(secureContext === undefined ? {} : { secureContext: secureContext() }),
    ...serverIdentityOptions(name, takesAnyCertificate),
  });
  return { socket, upEvent: 'secureConnect' };
}

function readHelloResponse(
  socket: Socket,
  levelMin: number,
  settle: (result: DialResult) => void,
  measureClockDifference: (wallTime: number) => number,
): void {
  readFirstFrame(
    socket,
    Buffer.alloc(0),
    (type, payload, rest) => {
      if (type !== frameType.helloResponse) {
        settle(dialFailure('unexpected response to the handshake'));
        return;
      }
      const response = decodeHelloResponse(payload);
      if (!response.ok) {
        settle({ kind: 'rejected', response });
        return;
      }
      const { wallTime } = response;
      const level = decodeLevel(response);
      if (level < levelMin) {
        settle({ kind: 'outdated' });
        return;
      }
      const clockDifferenceMs = typeof wallTime === 'number' ? measureClockDifference(wallTime) : 0;
      const hasStarted = response.hasStarted === true;
      const { gaveUp: abandonedDial } = response;
      settle({ kind: 'up', socket, rest, clockDifferenceMs, level, hasStarted, abandonedDial });
    },
    () => settle(dialFailure('the handshake response is damaged')),
  );
}

/**
 * Reads exactly one frame, and then pauses the socket. Any bytes after the frame are passed to
 * `onFrame` as `rest`.
 */
export function readFirstFrame(
  socket: Socket,
  initialBytes: Buffer,
  onFrame: (type: number, payload: Buffer, rest: Buffer) => void,
  onInvalid: () => void,
): void {
  let bytes = initialBytes;
  const tryParse = (): void => {
    if (bytes.length < 4) return;
    const end = 8 + bytes.readUInt32BE(0);
    if (end > helloBytesMax) {
      socket.off('data', onData);
      onInvalid();
      return;
    }
    if (bytes.length < end) return;
    socket.off('data', onData);
    socket.pause();
    const rest = bytes.subarray(end);
    try {
      new FrameReader((type, payload) => onFrame(type, payload, rest)).push(bytes.subarray(0, end));
    } catch {
      onInvalid();
    }
  };
  const onData = (chunk: Buffer): void => {
    bytes = Buffer.concat([bytes, chunk]);
    tryParse();
  };
  socket.on('data', onData);
  tryParse();
}

export function discardSocket(socket: Socket): void {
  socket.on('error', () => undefined);
  socket.destroy();
}

function dialFailure(reason: string): DialResult & { readonly kind: 'failed' } {
  return { kind: 'failed', reason, closedByPeer: false };
}
