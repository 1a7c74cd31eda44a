// An API resource is a path with a handler for each supported method. Handlers return responses,
// and are independent of the HTTP server.
import type { Readable } from 'node:stream';
import type { Json } from './json.js';

export type Method = 'GET' | 'PUT' | 'DELETE' | 'PATCH' | 'POST';

export type ApiRequest = {
  /** The URL-decoded unit name. Empty for a collection. */
  readonly unit: string;
  readonly query: URLSearchParams;
  readonly body: string;
  /** One entry per Content-Type header line. */
  readonly contentTypes: readonly string[];
  readonly acceptsStale: boolean;
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal;
};

export type ApiResponse = {
  readonly status: number;
  readonly json?: Json;
  readonly text?: string | Readable;
  readonly headers?: Readonly<Record<string, string>>;
};

export type Resource = {
  readonly path: string;
  readonly methods: Readonly<
    Partial<Record<Method, (request: ApiRequest) => Promise<ApiResponse>>>
  >;
  /** The response to all other methods. */
  readonly unsupportedMethod: ApiResponse;
};

/** An error in the format of Google's API libraries, which fleet's clients use. */
export function errorResponse(status: number, message = ''): ApiResponse {
  return { status, json: { error: { code: status, message } } };
}

/** Returns the parsed JSON, or an error message. */
export function parseJsonBody(text: string): { readonly value: unknown } | string {
  try {
    return { value: JSON.parse(text) as unknown };
  } catch (error) {
    return text === '' ? 'it is empty' : (error as Error).message;
  }
}
