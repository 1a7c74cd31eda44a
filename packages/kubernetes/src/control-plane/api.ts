// A small client of Kubernetes' API: requests in JSON, and a list that goes on as a watch.
import { once } from 'node:events';
import { Agent, request } from 'node:https';
import type { IncomingMessage } from 'node:http';
import { LineSplitter, systemClock } from '@corral/kit';
import type { Certificate } from '@corral/kit';

export type KubernetesObject = {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly resourceVersion?: string;
    readonly deletionTimestamp?: string;
  };
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly status?: Readonly<Record<string, unknown>>;
};

type List = {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly KubernetesObject[];
};
export type Change = {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: KubernetesObject;
};
type Method = 'GET' | 'POST' | 'PATCH' | 'DELETE';

/** Corral itself, where it has no token. */
export const ownUser = 'corral-testbed';

/** The server's own refusal, with the status of HTTP. */
export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export class KubernetesApi {
  readonly url: string;
  readonly #login: Readonly<Record<string, string>>;
  readonly #agent: Agent;

  /** With `front`, the certificate of the witness, it is an administrator of any server that trusts the witness. */
  constructor(
    options: { readonly url: string; readonly ca: string } & (
      | { readonly token: string }
      | { readonly front: Certificate }
    ),
  ) {
    this.url = options.url;
    this.#login =
      'token' in options
        ? { authorization: `Bearer ${options.token}` }
        : { 'x-remote-user': ownUser, 'x-remote-group': 'system:masters' };
    this.#agent = new Agent({
      keepAlive: true,
      ca: options.ca,
      ...('front' in options && options.front),
    });
  }

  async ask<T = KubernetesObject>(method: Method, path: string, body?: unknown): Promise<T> {
    return JSON.parse(await this.askForText(method, path, body)) as T;
  }

  async askForText(method: Method, path: string, body?: unknown): Promise<string> {
    const answer = await this.#send(method, path, { body });
    let text = '';
    for await (const part of answer.setEncoding('utf8')) text += String(part);
    const status = answer.statusCode ?? 0;
    if (status >= 400) throw new Refusal(status, `${method} ${path}: ${status} ${messageOf(text)}`);
    return text;
  }

  /**
   * Tells all objects of a list, then each change, until `signal` aborts. Like a client library of Kubernetes it goes
   * on where a watch has ended, and lists anew when the server has forgotten that place.
   */
  async follow(
    path: string,
    tell: (change: Change) => void,
    { signal }: { readonly signal: AbortSignal },
  ): Promise<void> {
    let from: string | undefined;
    while (!signal.aborted) {
      try {
        if (from === undefined) {
          const { items, metadata } = await this.ask<List>('GET', path);
          for (const object of items) tell({ type: 'ADDED', object });
          from = metadata.resourceVersion;
        }
        for await (const change of this.#watch(path, from, signal)) {
          if (change.type === 'ERROR') {
            from = undefined;
            break;
          }
          from = change.object.metadata.resourceVersion;
          if (change.type !== 'BOOKMARK') tell(change);
        }
      } catch (error) {
        if (error instanceof Refusal && error.status === 410) from = undefined;
        await systemClock.sleep(200, { signal }).catch(() => undefined);
      }
    }
  }

  close(): void {
    this.#agent.destroy();
  }

  async *#watch(path: string, from: string, signal: AbortSignal): AsyncGenerator<Change> {
    const more = `watch=1&allowWatchBookmarks=true&resourceVersion=${from}`;
    const answer = await this.#send('GET', `${path}${path.includes('?') ? '&' : '?'}${more}`, {
      signal,
    });
    if (answer.statusCode !== 200) {
      answer.resume();
      throw new Refusal(answer.statusCode ?? 0, `the API server rejected the watch on ${path}`);
    }
    const lines = new LineSplitter();
    for await (const part of answer) {
      for (const { text } of lines.push(part as Buffer)) yield JSON.parse(text) as Change;
    }
  }

  async #send(
    method: Method,
    path: string,
    { body, signal }: { readonly body?: unknown; readonly signal?: AbortSignal },
  ): Promise<IncomingMessage> {
    const type = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json';
    const text = body === undefined ? '' : JSON.stringify(body);
    // Node tells no length for a DELETE by itself, and the server would read its body as the next request.
    const length = Buffer.byteLength(text);
    const sent = request(`${this.url}${path}`, {
      method,
      agent: this.#agent,
      headers: {
        ...this.#login,
        'content-type': type,
        'content-length': length,
      },
      ...(signal === undefined ? {} : { signal }),
    });
    sent.end(text);
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    return answer;
  }
}

/** The message in an object of the kind Status, else the text. */
function messageOf(text: string): string {
  try {
    return String((JSON.parse(text) as { message?: unknown }).message);
  } catch {
    return text;
  }
}
