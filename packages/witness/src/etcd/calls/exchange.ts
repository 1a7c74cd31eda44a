// One exchange of HTTP/1.1 as the witness sees it.
import type { Failure } from '@corral/etcd3';
import type { Verdict } from '../../run/run.js';
import type { Caller } from '../run/caller.js';
import { BoundedBody } from './bounded-body.js';

/** Gets each part of the bodies just before it is passed on; a verdict says what is to happen instead. */
export interface Exchange {
  request(body: Buffer, isLast: boolean): Verdict | undefined;
  response(status: number, body: Buffer, isLast: boolean): Verdict | undefined;
  /** Changes the whole body of the answer, which waits for that. */
  readonly rewrite: ((body: string) => string) | undefined;
  /** The body of a response with that error, where the API has gRPC's errors. */
  bodyOf?(error: Failure): string;
}

/** Its token is the value of the Authorization header. */
export type RequestLine = Caller & { readonly method: string; readonly url: URL };

/** Puts text together that comes in pieces, and gives its lines when they are whole. */
export class Lines {
  readonly #begun = new BoundedBody();

  read(piece: Buffer, isLast: boolean): readonly string[] {
    const lines: string[] = [];
    let from = 0;
    for (let end = piece.indexOf(10); end !== -1; end = piece.indexOf(10, from)) {
      this.#begun.push(piece.subarray(from, end));
      lines.push(this.#begun.take() ?? '');
      from = end + 1;
    }
    if (from < piece.length) this.#begun.push(piece.subarray(from));
    if (isLast) lines.push(this.#begun.take() ?? '');
    return lines.filter((line) => line.trim() !== '');
  }
}
