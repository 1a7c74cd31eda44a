// Tests protocol detection when the first bytes arrive one at a time, as on a slow link.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { ProtocolDetector } from '../../src/net/protocol-detector.js';

/**
 * Sends `text` one byte at a time, each after the previous one was read. Returns the detected
 * protocol and the bytes read until then.
 */
async function detectProtocol(text: string): Promise<string> {
  const detector = new ProtocolDetector(60_000, () => undefined);
  const server = createServer();
  onTestFinished(() => void server.close());
  const detected = new Promise<string>((resolve) => {
    detector.serve((_socket, bytes) => resolve(`HTTP/2: ${bytes.toString()}`));
    server.on('connection', (socket) => {
      const onHttp1 = (bytes: Buffer): void => resolve(`HTTP/1.1: ${bytes.toString()}`);
      detector.choose(socket, () => undefined, onHttp1);
      socket.on('data', () => client.write(text.slice(socket.bytesRead, socket.bytesRead + 1)));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  client.write(text.slice(0, 1));
  return detected.finally(() => client.destroy());
}

it.each([
  ['GET /version HTTP/1.1', 'HTTP/1.1: G'],
  ['PUT /v2/keys/a HTTP/1.1', 'HTTP/1.1: PU'],
  ['PRI * HTTP/2.0', 'HTTP/2: PRI'],
])('detects the protocol of %s from as few bytes as possible', async (text, expected) => {
  expect(await detectProtocol(text)).toBe(expected);
});
