// An API resource is a path with a handler for each supported method. Handlers return responses,
// and are independent of the HTTP server.
import type { Readable } from 'node:stream';
import type { Json } from './forms.js';

export type Method = 'GET' | 'PUT' | 'DELETE' | 'PATCH' | 'POST';

export type ApiRequest = {
  /** The URL-decoded unit name. Empty for a collection. */
  readonly unit: string;
  readonly query: URLSearchParams;
  readonly body: string;
  /** One entry per Content-Type header line. */
  readonly contentTypes: readonly string[];
  /** Whether the client accepts stale data if current data is unavailable. */
  readonly takesStale: boolean;
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal;
};

export type Answer = {
  readonly status: number;
  readonly json?: Json;
  readonly text?: string | Readable;
  readonly headers?: Readonly<Record<string, string>>;
};

export type Resource = {
  readonly path: string;
  readonly methods: Readonly<Partial<Record<Method, (request: ApiRequest) => Promise<Answer>>>>;
  /** The response to all other methods. */
  readonly otherwise: Answer;
};

/** An error in the format of Google's API libraries, which fleet's clients use. */
export function refusal(status: number, message = ''): Answer {
  return { status, json: { error: { code: status, message } } };
}

/** Returns the parsed JSON, or an error message. */
export function readBody(text: string): { readonly value: unknown } | string {
  try {
    return { value: JSON.parse(text) as unknown };
  } catch (error) {
    return text === '' ? 'it is empty' : (error as Error).message;
  }
}
