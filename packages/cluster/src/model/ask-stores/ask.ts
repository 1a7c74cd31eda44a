// One question to a server by HTTP. Each has its own time limit, so that a paused node costs no more than
// that.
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
 * Why there is no answer. `late`: none came in time, which a busy machine does to a store that is well;
 * `none`: nobody listens there, or the connection broke.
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

/** Members are asked again and again: a new connection costs both sides more than the answer. */
const kept = { keepAlive: true, maxFreeSockets: 2, timeout: 5_000 };
/** The authority of a member may be in no file of this machine. Passwords go only to its own nodes. */
const anyCertificate = { rejectUnauthorized: false };
const connections = {
  http: new Agent(kept),
  https: new SecureAgent({ ...kept, ...anyCertificate }),
};

/** One request; undefined when there is no answer in time. */
export async function ask(url: string, question: Question = {}): Promise<ProbeAnswer | undefined> {
  const answer = await askOnce(url, question);
  return typeof answer === 'string' ? undefined : answer;
}

/** As `ask`, and says why there is no answer. */
export async function askOnce(url: string, question: Question): Promise<ProbeAnswer | Silence> {
  // A request that changes something must not be sent twice.
  const isRead = (question.method ?? 'GET') === 'GET';
  const first = isRead ? await send(url, question, 'kept') : 'stale';
  if (first !== 'stale') return first;
  // The other side closed the connection while it rested, which says nothing of it as it is now.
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
      // One that is answered goes back to the others.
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
    // Node runs its timers before it looks at its sockets: what came while this process was busy is in time.
    const onDue = (): void => void setImmediate(() => end('late'));
    const timer = clock.setTimer(timeoutMs, onDue, { background: true });
    asked.on('error', () => end(asked.reusedSocket ? 'stale' : 'none'));
    asked.end(body);
  });
}

/** Whether an etcd of any version answers there. */
export async function answers(clientUrl: string): Promise<boolean> {
  return (await ask(`${clientUrl}/version`)) !== undefined;
}

/** The Authorization header for NAME:PASSWORD. */
export function basic(user: string | undefined): string | undefined {
  return user === undefined ? undefined : `Basic ${Buffer.from(user).toString('base64')}`;
}

/** The message of an error that either API sends as JSON; any other body as it is. */
export function messageOf(body: string): string {
  try {
    const { message, error } = JSON.parse(body) as Readonly<Record<string, unknown>>;
    const text = message ?? error;
    return typeof text === 'string' ? text : body.trim();
  } catch {
    return body.trim();
  }
}

/** Whether that message is a refusal that root's credentials get past. */
export function wantsRoot(message: string): boolean {
  return /insufficient credentials|requires user authentication|user name is empty|permission denied|authentication failed/i.test(
    message,
  );
}
