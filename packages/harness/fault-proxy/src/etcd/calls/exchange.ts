// The interface for observing one HTTP/1.1 request and its response.
import type { Failure } from '@corral/v3-protocol';
import type { FaultAction } from '../../injection/run.js';
import type { EtcdRequestSource } from '../injection/request-source.js';
import { BoundedBody } from './bounded-body.js';

/**
 * Sees each chunk of the request and response bodies just before the proxy forwards it. If a method
 * returns a `FaultAction`, the proxy injects that fault instead of forwarding.
 */
export interface Exchange {
  onRequest(body: Buffer, isLast: boolean): FaultAction | undefined;
  /**
   * Observes one chunk of the response body. `headers` is set only for the first chunk, and is keyed by
   * lowercase name.
   */
  onResponse(
    status: number,
    body: Buffer,
    isLast: boolean,
    headers?: ReadonlyMap<string, string>,
  ): FaultAction | undefined;
  /** Transforms the response body. If set, the response is buffered until it is complete. */
  readonly rewrite: ((body: string) => string) | undefined;
  /** Formats a gRPC error as a response body. Only exchanges whose API uses gRPC errors have this method. */
  formatError?(error: Failure): string;
}

/** The method, URL and sender of an HTTP request. Its `token` field holds the Authorization header. */
export type RequestHead = EtcdRequestSource & { readonly method: string; readonly url: URL };

/** Splits a stream of chunks into complete, non-empty lines. */
export class LineSplitter {
  readonly #partialLine = new BoundedBody();

  read(chunk: Buffer, isLast: boolean): readonly string[] {
    const lines: string[] = [];
    let start = 0;
    for (let end = chunk.indexOf(10); end !== -1; end = chunk.indexOf(10, start)) {
      this.#partialLine.push(chunk.subarray(start, end));
      lines.push(this.#partialLine.take() ?? '');
      start = end + 1;
    }
    if (start < chunk.length) this.#partialLine.push(chunk.subarray(start));
    if (isLast) lines.push(this.#partialLine.take() ?? '');
    return lines.filter((line) => line.trim() !== '');
  }
}
