// Sends requests for which dockerode's methods lack a parameter or a signal.
import type { Engine } from './engine.js';

type EngineRequest = {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly query?: Readonly<Record<string, unknown>>;
  readonly body?: NodeJS.ReadableStream;
  /** Whether the response is returned as a stream, instead of as parsed JSON. */
  readonly isStream?: boolean;
  readonly signal?: AbortSignal | undefined;
};

/** Rejects with the same errors as dockerode's methods. */
export function requestEngine(
  { docker }: Engine,
  { method, path, query, body, isStream = false, signal }: EngineRequest,
): Promise<unknown> {
  const request = {
    method,
    // docker-modem appends the query only to a path that contains a question mark.
    ...(query === undefined ? { path } : { path: `${path}?`, options: { ...query } }),
    file: body,
    isStream,
    statusCodes: { 200: true, 404: 'not found', 500: 'server error' },
    ...(signal !== undefined && { abortSignal: signal }),
  };
  return new Promise((resolve, reject) => {
    docker.modem.dial(request, (error, response) =>
      error === null ? resolve(response) : reject(error),
    );
  });
}
