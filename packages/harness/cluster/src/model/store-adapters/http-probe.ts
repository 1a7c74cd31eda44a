// Sends single HTTP requests to members. Each request has its own timeout, which bounds the delay
// that a paused node can cause.
import { Agent, request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { createHttpsAgent, runAfterIo, systemClock } from '@corral/kit';
import type { Clock, Timer } from '@corral/kit';

export type HttpResponse = {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: string;
};

/**
 * Why there was no response. `late` means a timeout, which can also happen to a healthy member on a
 * busy host. `none` means that nothing is listening, or that the connection broke. `rejected` means
 * that a TLS server is listening, but did not accept this client.
 */
export type NoResponse = 'late' | 'none' | 'rejected';

type RequestOptions = {
  readonly method?: string;
  readonly body?: string;
  readonly authorization?: string | undefined;
  readonly timeoutMs?: number;
  readonly clock?: Clock;
};

const defaultTimeoutMs = 1_000;
const timeoutStepMs = 100;

/** Reuse connections, because members are polled often and a new connection costs more than the request itself. */
const keepAliveOptions = { keepAlive: true, maxFreeSockets: 2, timeout: 5_000 };
/**
 * Skips TLS verification, because a member's CA certificate may not be available on the host.
 * Passwords are only ever sent to the cluster's own nodes.
 */
const skipVerification = { rejectUnauthorized: false };
const agents = {
  http: new Agent(keepAliveOptions),
  https: createHttpsAgent({ ...keepAliveOptions, ...skipVerification }),
};

/** Returns undefined if there is no response in time. */
export async function httpProbe(
  url: string,
  options: RequestOptions = {},
): Promise<HttpResponse | undefined> {
  const response = await httpProbeWithReason(url, options);
  return typeof response === 'string' ? undefined : response;
}

export async function httpProbeWithReason(
  url: string,
  options: RequestOptions,
): Promise<HttpResponse | NoResponse> {
  // Only GETs use pooled connections, because a stale one requires a retry. Other requests must
  // never be sent twice, so they start on a new connection.
  const isRead = (options.method ?? 'GET') === 'GET';
  const firstAttempt = isRead ? await send(url, options, 'pooled') : 'stale';
  if (firstAttempt !== 'stale') return firstAttempt;
  // Either this is not a GET, or the server had closed the idle pooled connection. Use a new
  // connection.
  const response = await send(url, options, 'new');
  return response === 'stale' ? 'none' : response;
}

function send(
  url: string,
  options: RequestOptions,
  connection: 'pooled' | 'new',
): Promise<HttpResponse | NoResponse | 'stale'> {
  return new Promise((resolve) => {
    const { method = 'GET', body, timeoutMs = defaultTimeoutMs, clock = systemClock } = options;
    const { authorization } = options;
    const contentType =
      body?.startsWith('{') === true ? 'application/json' : 'application/x-www-form-urlencoded';
    const finish = (response: HttpResponse | NoResponse | 'stale'): void => {
      timer.cancel();
      resolve(response);
      // Destroy only failed requests. After a response, the connection returns to the pool.
      if (typeof response === 'string') outgoing.destroy();
    };
    const isSecure = url.startsWith('https:');
    const [request, agent] = isSecure
      ? [httpsRequest, connection === 'pooled' ? agents.https : createHttpsAgent(skipVerification)]
      : [httpRequest, connection === 'pooled' ? agents.http : new Agent()];
    const outgoing = request(
      url,
      {
        method,
        agent,
        headers: {
          ...(body === undefined ? {} : { 'Content-Type': contentType }),
          ...(authorization === undefined ? {} : { Authorization: authorization }),
        },
      },
      (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('error', () => finish('none'));
        response.on('end', () => {
          const text = Buffer.concat(chunks).toString('utf8');
          finish({ status: response.statusCode ?? 0, headers: response.headers, body: text });
        });
      },
    );
    // Node runs timers before it polls sockets. Defer the timeout, so that a response that arrived
    // while this process was busy still counts.
    const onTimeout = (): void => void runAfterIo(() => finish('late'));
    const timer = setSteppedTimer(clock, timeoutMs, onTimeout);
    // With TLS 1.3, a server checks the client's certificate only after the client has finished its handshake.
    // An error after the handshake therefore counts as a rejection too.
    let isHandshakeComplete = false;
    outgoing.on('socket', (socket) => {
      if (isSecure && !outgoing.reusedSocket)
        socket.once('secureConnect', () => (isHandshakeComplete = true));
    });
    outgoing.on('error', (error) => {
      const isRejected = isHandshakeComplete || /\balert\b/.test(error.message);
      finish(outgoing.reusedSocket ? 'stale' : isRejected ? 'rejected' : 'none');
    });
    outgoing.end(body);
  });
}

/**
 * Sets a timer that runs in steps, so that one slow event-loop iteration uses up at most `timeoutStepMs` of
 * the delay. A request takes several iterations, so an overloaded process could otherwise time out before it
 * has even sent the request.
 */
function setSteppedTimer(clock: Clock, delayMs: number, callback: () => void): Timer {
  let timer: Timer;
  const arm = (remainingMs: number): void => {
    const onStep = remainingMs > timeoutStepMs ? () => arm(remainingMs - timeoutStepMs) : callback;
    timer = clock.setTimer(Math.min(remainingMs, timeoutStepMs), onStep, { background: true });
  };
  arm(delayMs);
  return { cancel: () => timer.cancel() };
}

export async function isResponding(clientUrl: string): Promise<boolean> {
  return (await httpProbe(`${clientUrl}/version`)) !== undefined;
}

/** Returns the value of the Authorization header for `user`, which has the form NAME:PASSWORD. */
export function basicAuthHeader(user: string | undefined): string | undefined {
  return user === undefined ? undefined : `Basic ${Buffer.from(user).toString('base64')}`;
}

/** Extracts the message from a JSON error of either API. Returns any other body as text. */
export function parseErrorMessage(body: string): string {
  try {
    const { message, error } = JSON.parse(body) as Readonly<Record<string, unknown>>;
    const text = message ?? error;
    return typeof text === 'string' ? text : body.trim();
  } catch {
    return body.trim();
  }
}

/** Whether the error message means that the request needs root's credentials. */
export function isAuthError(message: string): boolean {
  return /insufficient credentials|requires user authentication|user name is empty|permission denied|authentication failed/i.test(
    message,
  );
}
