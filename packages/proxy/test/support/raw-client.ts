// A raw TCP client that lets a test control exactly what is sent, and when.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { waitUntil } from './fixture.js';

export class RawClient {
  readonly socket: Socket;
  text = '';
  isClosed = false;

  constructor(url: string) {
    this.socket = connect(Number(new URL(url).port), '127.0.0.1');
    this.socket.on('data', (chunk: Buffer) => (this.text += chunk.toString('latin1')));
    this.socket.on('error', () => undefined);
    this.socket.on('close', () => (this.isClosed = true));
    onTestFinished(() => void this.socket.destroy());
  }

  send(method: string, path = '/v2/keys/a', body = '', extraHeaders = ''): void {
    const length = method === 'GET' ? '' : `Content-Length: ${body.length}\r\n`;
    const head = `${method} ${path} HTTP/1.1\r\nHost: x\r\n${length}${extraHeaders}\r\n`;
    this.socket.write(head + body, 'latin1');
  }

  /** Waits until the received text matches `pattern`, then returns that text and clears it. */
  async readUntil(pattern: string | RegExp): Promise<string> {
    await waitUntil(() =>
      typeof pattern === 'string' ? this.text.includes(pattern) : pattern.test(this.text),
    );
    const { text } = this;
    this.text = '';
    return text;
  }
}
