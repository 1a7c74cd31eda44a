// Learns how a URL responds before the first fault: the class of its status, and the path of its redirect.
import type { ProbeResponse } from './http-probe.js';

/**
 * A segment with a digit, a capital letter inside it, or many letters in a row may be a token, a date or a version. It
 * may be the same in each response of one process, and still change with a restart.
 */
const generatedSegment = /\d|.[A-Z]|[a-z]{16}/;
/** A short token looks like a word, but keeps its length. Shorter words have the same length too often. */
const tokenLengthMin = 6;

export class UsualResponses {
  #hasSuccess = false;
  /** The segments of the redirects' paths, by their number. Undefined stands for a segment that has varied. */
  readonly #redirects = new Map<number, readonly (string | undefined)[]>();
  #example = '';

  add(response: ProbeResponse): void {
    this.#example = describeResponse(response);
    if (response.redirectPath === undefined) {
      this.#hasSuccess = true;
      return;
    }
    const segments = response.redirectPath.split('/');
    const known = this.#redirects.get(segments.length) ?? segments;
    this.#redirects.set(
      segments.length,
      known.map((segment, i) => (segment === segments[i] ? segment : undefined)),
    );
  }

  /** Returns how the response differs from all that were added, or undefined if it does not. */
  findChange(response: ProbeResponse): string | undefined {
    if (this.#example === '' || this.#isUsual(response)) return undefined;
    return `${describeResponse(response)}, instead of ${this.#example} as before the first fault`;
  }

  #isUsual({ redirectPath }: ProbeResponse): boolean {
    if (redirectPath === undefined) return this.#hasSuccess;
    // A path whose number of segments varies, as with a token in base64, has no pattern.
    if (this.#redirects.size > 1) return true;
    const segments = redirectPath.split('/');
    const known = this.#redirects.get(segments.length);
    return known?.every((segment, i) => mayBeSame(segment, segments[i] ?? '', i)) ?? false;
  }
}

function mayBeSame(known: string | undefined, segment: string, index: number): boolean {
  if (known === undefined || known === segment) return true;
  const generatedCount = [known, segment].filter((text) => generatedSegment.test(text)).length;
  if (generatedCount === 2) return true;
  // Two words at the root, such as /welcome and /install, name two pages.
  const mayBeToken = generatedCount === 1 || index > 1;
  return mayBeToken && known.length >= tokenLengthMin && known.length === segment.length;
}

function describeResponse({ status, redirectPath = '' }: ProbeResponse): string {
  return `status ${status}${redirectPath && ` to ${redirectPath}`}`;
}
