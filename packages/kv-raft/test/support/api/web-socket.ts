// A WebSocket client that can send arbitrary frames, including invalid ones, and returns each
// received frame as text.
import type { ClientRequest, IncomingMessage } from 'node:http';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { Socket } from 'node:net';

export type OutgoingFrame = {
  /** Defaults to 1 (text). */
  readonly opcode?: number;
  readonly payload: string | Buffer;
  /** The FIN bit. Defaults to true. */
  readonly isLast?: boolean;
  /** Defaults to true, as required of clients. */
  readonly isMasked?: boolean;
  readonly reserved?: number;
};

const mask = Buffer.from([0x12, 0x34, 0x56, 0x78]);
const frameNames: Readonly<Record<number, string>> = { 0x81: 'text', 0x88: 'close', 0x8a: 'pong' };

export function encodeFrame({ opcode = 1, payload, ...options }: OutgoingFrame): Buffer {
  const { isLast = true, isMasked = true, reserved = 0 } = options;
  const body = Buffer.from(payload);
  const maskBit = isMasked ? 0x80 : 0;
  const head = Buffer.alloc(body.length < 126 ? 2 : body.length < 65_536 ? 4 : 10);
  head[0] = (isLast ? 0x80 : 0) | reserved | opcode;
  head[1] = maskBit | (head.length === 2 ? body.length : head.length === 4 ? 126 : 127);
  if (head.length === 4) head.writeUInt16BE(body.length, 2);
  if (head.length === 10) head.writeBigUInt64BE(BigInt(body.length), 2);
  if (!isMasked) return Buffer.concat([head, body]);
  return Buffer.concat([head, mask, body.map((byte, i) => byte ^ (mask[i % 4] as number))]);
}

export class WebSocketClient implements Disposable {
  readonly head: IncomingMessage;
  readonly #socket: Socket;
  readonly #chunks: AsyncIterator<Buffer>;
  #bytes: Buffer;

  private constructor(head: IncomingMessage, socket: Socket, initialBytes: Buffer) {
    this.head = head;
    this.#socket = socket;
    this.#bytes = initialBytes;
    this.#chunks = (socket as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  }

  /** Rejects with the HTTP status if the server does not upgrade the connection. */
  static async open(
    url: string,
    path: string,
    headers: Readonly<Record<string, string>> = {},
    tls: { readonly ca?: Buffer; readonly cert?: Buffer; readonly key?: Buffer } = {},
  ): Promise<WebSocketClient> {
    const { hostname, port, protocol } = new URL(url);
    const requestOptions = {
      host: hostname,
      port,
      path,
      agent: false,
      headers: {
        Connection: 'Upgrade',
        Upgrade: 'websocket',
        'Sec-WebSocket-Version': '13',
        'Sec-WebSocket-Key': 'dGhlIHNhbXBsZSBub25jZQ==',
        ...headers,
      },
    };
    const request: ClientRequest =
      protocol === 'https:'
        ? httpsRequest({ ...requestOptions, ...tls })
        : httpRequest(requestOptions);
    request.end();
    return new Promise((resolve, reject) => {
      request.on('upgrade', (head, socket, initialBytes) => {
        resolve(new WebSocketClient(head, socket, initialBytes));
      });
      request.on('response', ({ statusCode }) => {
        request.destroy();
        reject(new Error(`refused with ${statusCode}`));
      });
      request.on('error', reject);
    });
  }

  send(...messages: readonly (string | OutgoingFrame)[]): void {
    const frames = messages.map((message) =>
      encodeFrame(typeof message === 'string' ? { payload: message } : message),
    );
    this.#socket.write(Buffer.concat(frames));
  }

  /** Returns the next frame, such as `text {}` or `close 1000 reason`, or 'end' if the connection has closed. */
  async receive(): Promise<string> {
    for (;;) {
      const [firstByte = 0, shortLength = 0] = this.#bytes;
      const extendedLengthBytes = shortLength === 127 ? 8 : shortLength === 126 ? 2 : 0;
      const payloadStart = 2 + extendedLengthBytes;
      if (this.#bytes.length >= payloadStart) {
        const length64 =
          extendedLengthBytes === 8 ? Number(this.#bytes.readBigUInt64BE(2)) : undefined;
        const length =
          length64 ?? (extendedLengthBytes === 2 ? this.#bytes.readUInt16BE(2) : shortLength);
        if (this.#bytes.length >= payloadStart + length) {
          const payload = this.#bytes.subarray(payloadStart, payloadStart + length);
          this.#bytes = this.#bytes.subarray(payloadStart + length);
          const text = firstByte === 0x88 ? formatClosePayload(payload) : payload.toString();
          return `${frameNames[firstByte] ?? firstByte} ${text}`.trim();
        }
      }
      const next = await this.#chunks.next().catch(() => undefined);
      if (next === undefined || next.done === true) return 'end';
      this.#bytes = Buffer.concat([this.#bytes, next.value]);
    }
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}

function formatClosePayload(payload: Buffer): string {
  return payload.length < 2 ? '' : `${payload.readUInt16BE()} ${payload.toString('utf8', 2)}`;
}
