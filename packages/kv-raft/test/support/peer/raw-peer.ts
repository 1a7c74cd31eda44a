// Lets a test act as a peer over a plain TCP socket, with helpers that build the handshake bytes.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { encodeJson, frameType } from '../../../src/peer/codec.js';
import type { Hello, HelloResponse } from '../../../src/peer/codec.js';
import { FrameReader, encodeFrameHeader, magic } from '../../../src/peer/frame.js';

export type Frame = { readonly type: number; readonly payload: Buffer };

export function frame(type: number, payload: Uint8Array = new Uint8Array(0)): Buffer {
  const parts = payload.length === 0 ? [] : [payload];
  return Buffer.concat([encodeFrameHeader(type, parts), ...parts]);
}

/** Encodes the first bytes that a dialing peer sends. */
export function helloBytes(hello: Partial<Record<keyof Hello, unknown>>): Buffer {
  const fullHello = { protocol: 1, clusterId: 'c1', from: 'b', to: 'a', ...hello } as Hello;
  const { parts } = encodeJson(frameType.hello, fullHello);
  return Buffer.concat([magic, frame(frameType.hello, Buffer.concat(parts))]);
}

export const helloAccepted = frame(frameType.helloResponse, Buffer.from('{"ok":true}'));

/** Like `helloAccepted`, from a member whose clock shows `wallTime`. */
export function helloAcceptedWithClock(wallTime: number): Buffer {
  return frame(frameType.helloResponse, Buffer.from(JSON.stringify({ ok: true, wallTime })));
}

export class RawConnection {
  readonly socket: Socket;
  readonly frames: Frame[] = [];
  readonly closed: Promise<unknown>;
  /** All received bytes as text, for checking responses that are not frames, such as HTTP. */
  text = '';

  constructor(socket: Socket) {
    this.socket = socket;
    const reader = new FrameReader((type, payload) => {
      this.frames.push({ type, payload: Buffer.from(payload) });
    });
    let isFramed = true;
    socket.on('data', (chunk: Buffer) => {
      this.text += chunk.toString('latin1');
      try {
        if (isFramed) reader.push(chunk);
      } catch {
        isFramed = false;
      }
    });
    socket.on('error', () => undefined);
    this.closed = new Promise((resolve) => socket.once('close', resolve));
    onTestFinished(() => {
      socket.destroy();
    });
  }

  /** Waits for the handshake response, and returns it without its `wallTime` field. */
  async helloResponse(): Promise<HelloResponse> {
    for (;;) {
      const [firstFrame] = this.frames;
      if (firstFrame !== undefined) {
        const omitWallTime = (key: string, value: unknown): unknown =>
          key === 'wallTime' ? undefined : value;
        return JSON.parse(firstFrame.payload.toString(), omitWallTime) as HelloResponse;
      }
      if (this.socket.destroyed) throw new Error('the connection closed without a response');
      await Promise.race([once(this.socket, 'data'), this.closed]);
    }
  }
}

export async function dialRaw(port: number): Promise<RawConnection> {
  const socket = connect({ host: '127.0.0.1', port });
  await once(socket, 'connect');
  return new RawConnection(socket);
}

/** A listener that records incoming connections without responding to them. */
export class RawListener {
  readonly server: Server;
  readonly connections: RawConnection[] = [];
  #waiters: (() => void)[] = [];

  constructor(server: Server) {
    this.server = server;
    server.on('connection', (socket) => {
      this.connections.push(new RawConnection(socket));
      for (const wake of this.#waiters.splice(0)) wake();
    });
  }

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Waits for the connection with this zero-based index. */
  async connection(index: number): Promise<RawConnection> {
    for (;;) {
      const connection = this.connections[index];
      if (connection !== undefined) return connection;
      await new Promise<void>((resolve) => this.#waiters.push(resolve));
    }
  }

  /** Existing connections stay open. */
  stop(): void {
    this.server.close();
  }
}

export async function listenRaw(port = 0): Promise<RawListener> {
  const server = createServer();
  server.listen({ host: '127.0.0.1', port });
  await once(server, 'listening');
  onTestFinished(() => {
    server.close();
  });
  return new RawListener(server);
}
