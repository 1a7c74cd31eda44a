// A minimal gRPC client for the v3 API, built on node:http2. It sends individual calls, and is not
// used to generate load.
import { connect } from 'node:http2';
import type { ClientHttp2Session, IncomingHttpHeaders } from 'node:http2';
import type { Rpc } from '@corral/v3-protocol';
import { frameMessage } from './grpc-encoding.js';

const messageHeaderBytes = 5;
const windowBytes = 2 ** 30;
const grpcHeaders = { 'content-type': 'application/grpc', te: 'trailers', ':method': 'POST' };

export class GrpcClient implements Disposable {
  readonly #session: ClientHttp2Session;

  constructor(url: string) {
    this.#session = connect(url, { settings: { initialWindowSize: windowBytes } });
    // With the default HTTP/2 flow-control window, a long response would arrive in many small chunks.
    this.#session.on('connect', () => this.#session.setLocalWindowSize(windowBytes));
    // Ignore session errors, because the pending calls report them too.
    this.#session.on('error', () => undefined);
  }

  /** Sends a unary call. Rejects with the member's error if the status is not OK. */
  call<Request extends object, Response extends object>(
    rpc: Rpc<Request, Response>,
    request: Parameters<Rpc<Request, Response>['request']['encode']>[0],
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      const stream = this.#session.request({ ...grpcHeaders, ':path': rpc.path });
      const chunks: Buffer[] = [];
      let errorText = '';
      const checkStatus = (headers: IncomingHttpHeaders): void => {
        const status = String(headers['grpc-status'] ?? '0');
        if (status !== '0') errorText = `${rpc.path}: ${status} ${String(headers['grpc-message'])}`;
      };
      stream.on('response', checkStatus);
      stream.on('trailers', checkStatus);
      stream.on('data', (chunk: Buffer) => chunks.push(chunk));
      stream.on('error', reject);
      stream.on('close', () => {
        const bytes = Buffer.concat(chunks);
        if (errorText !== '' || bytes.length < messageHeaderBytes)
          reject(new Error(errorText || 'no response'));
        else resolve(rpc.response.decode(bytes.subarray(messageHeaderBytes)));
      });
      stream.end(frameMessage(rpc.request.encode(request)));
    });
  }

  /** Opens a stream, sends one message, and reads until the response bytes contain `text`. */
  streamUntil<Request extends object, Response extends object>(
    rpc: Rpc<Request, Response>,
    request: Parameters<Rpc<Request, Response>['request']['encode']>[0],
    text: string,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const stream = this.#session.request({ ...grpcHeaders, ':path': rpc.path });
      let tail = Buffer.alloc(0);
      stream.on('data', (chunk: Buffer) => {
        // Keep the end of the previous chunk, because `text` may span two chunks.
        tail = Buffer.concat([tail.subarray(-text.length), chunk]);
        if (!tail.includes(text)) return;
        resolve();
        stream.destroy();
      });
      stream.on('error', reject);
      stream.on('close', () => reject(new Error(`${rpc.path} ended before ${text}`)));
      stream.write(frameMessage(rpc.request.encode(request)));
    });
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }
}
