// Sends single HTTP requests to members. Each request has its own timeout, which bounds the delay
// that a paused node can cause.
import { Agent, request as httpRequest } from 'node:http';
import { Agent as SecureAgent, request as httpsRequest } from 'node:https';
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';

export type ProbeAnswer = {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: string;
};

/**
 * Why there was no response. `late` means a timeout, which can also happen to a healthy member on a
 * busy host. `none` means that nothing is listening, or that the connection broke.
 */
export type Silence = 'late' | 'none';

type Question = {
  readonly method?: string;
  readonly body?: string;
  readonly authorization?: string | undefined;
  readonly timeoutMs?: number;
  readonly clock?: Clock;
};

const answerLimitMs = 1_000;

/** Members are polled repeatedly, and opening a connection costs both sides more than the request itself. */
const kept = { keepAlive: true, maxFreeSockets: 2, timeout: 5_000 };
/**
 * A member's CA certificate may not be available on the host. Passwords are only sent to the
 * cluster's own nodes.
 */
const anyCertificate = { rejectUnauthorized: false };
const connections = {
  http: new Agent(kept),
  https: new SecureAgent({ ...kept, ...anyCertificate }),
};

/** Sends one request. Returns undefined if there is no response in time. */
export async function ask(url: string, question: Question = {}): Promise<ProbeAnswer | undefined> {
  const answer = await askOnce(url, question);
  return typeof answer === 'string' ? undefined : answer;
}

/** Like `httpProbe`, but returns the reason if there is no response. */
export async function askOnce(url: string, question: Question): Promise<ProbeAnswer | Silence> {
  // Only a GET may be retried. Other requests use a new connection from the start, so that they are
  // never sent twice.
  const isRead = (question.method ?? 'GET') === 'GET';
  const first = isRead ? await send(url, question, 'kept') : 'stale';
  if (first !== 'stale') return first;
  // The server may have closed the idle connection, which says nothing about its current state. Use
  // a new one.
  const answer = await send(url, question, 'new');
  return answer === 'stale' ? 'none' : answer;
}

function send(
  url: string,
  question: Question,
  connection: 'kept' | 'new',
): Promise<ProbeAnswer | Silence | 'stale'> {
  return new Promise((resolve) => {
    const { method = 'GET', body, timeoutMs = answerLimitMs, clock = systemClock } = question;
    const { authorization } = question;
    const type =
      body?.startsWith('{') === true ? 'application/json' : 'application/x-www-form-urlencoded';
    const end = (answer: ProbeAnswer | Silence | 'stale'): void => {
      timer.cancel();
      resolve(answer);
      // Destroy only failed requests. After a response, the connection returns to the pool.
      if (typeof answer === 'string') asked.destroy();
    };
    const isSecure = url.startsWith('https:');
    const [request, agent] = isSecure
      ? [httpsRequest, connection === 'kept' ? connections.https : new SecureAgent(anyCertificate)]
      : [httpRequest, connection === 'kept' ? connections.http : new Agent()];
    const asked = request(
      url,
      {
        method,
        agent,
        headers: {
          ...(body === undefined ? {} : { 'Content-Type': type }),
          ...(authorization === undefined ? {} : { Authorization: authorization }),
        },
      },
      (answer) => {
        const chunks: Buffer[] = [];
        answer.on('data', (chunk: Buffer) => chunks.push(chunk));
        answer.on('error', () => end('none'));
        answer.on('end', () => {
          const text = Buffer.concat(chunks).toString('utf8');
          end({ status: answer.statusCode ?? 0, headers: answer.headers, body: text });
        });
      },
    );
    // Node runs timers before it polls sockets. Defer the timeout, so that a response that arrived
    // while this process was busy still counts.
    const onDue = (): void => void setImmediate(() => end('late'));
    const timer = clock.setTimer(timeoutMs, onDue, { background: true });
    asked.on('error', () => end(asked.reusedSocket ? 'stale' : 'none'));
    asked.end(body);
  });
}

/** Whether an etcd server of any version responds at the URL. */
export async function answers(clientUrl: string): Promise<boolean> {
  return (await ask(`${clientUrl}/version`)) !== undefined;
}

/** Returns the Authorization header for NAME:PASSWORD. */
export function basic(user: string | undefined): string | undefined {
  return user === undefined ? undefined : `Basic ${Buffer.from(user).toString('base64')}`;
}

/** Extracts the message from a JSON error of either API. Returns any other body as text. */
export function messageOf(body: string): string {
  try {
    const { message, error } = JSON.parse(body) as Readonly<Record<string, unknown>>;
    const text = message ?? error;
    return typeof text === 'string' ? text : body.trim();
  } catch {
    return body.trim();
  }
}

/** Whether the error message means that the request needs root's credentials. */
export function wantsRoot(message: string): boolean {
  return /insufficient credentials|requires user authentication|user name is empty|permission denied|authentication failed/i.test(
    message,
  );
}
