// A minimal Kubernetes API client that supports JSON requests and list-then-watch.
import { once } from 'node:events';
import { request } from 'node:https';
import type { Agent } from 'node:https';
import type { IncomingMessage } from 'node:http';
import { LineSplitter, createHttpsAgent, systemClock } from '@corral/kit';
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

type ObjectList = {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly KubernetesObject[];
};
export type ApiWatchEvent = {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: KubernetesObject;
};
type Method = 'GET' | 'POST' | 'PATCH' | 'DELETE';

/** The user name that the client sends when it authenticates with the front proxy certificate. */
export const testbedUser = 'corral-testbed';

export class KubernetesApiError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export class KubernetesApi {
  readonly url: string;
  readonly #authHeaders: Readonly<Record<string, string>>;
  readonly #agent: Agent;

  /**
   * Authenticates with either `token` or `front`, the fault proxy's client certificate. With
   * `front`, the client is an administrator on any API server that trusts the proxy.
   */
  constructor(
    options: { readonly url: string; readonly ca: string } & (
      | { readonly token: string }
      | { readonly front: Certificate }
    ),
  ) {
    this.url = options.url;
    this.#authHeaders =
      'token' in options
        ? { authorization: `Bearer ${options.token}` }
        : { 'x-remote-user': testbedUser, 'x-remote-group': 'system:masters' };
    this.#agent = createHttpsAgent({
      keepAlive: true,
      ca: options.ca,
      ...('front' in options && options.front),
    });
  }

  /** Sends a request, and parses the response as JSON. Throws `KubernetesApiError` for a status of 400 or above. */
  async ask<T = KubernetesObject>(method: Method, path: string, body?: unknown): Promise<T> {
    return JSON.parse(await this.askForText(method, path, body)) as T;
  }

  async askForText(method: Method, path: string, body?: unknown): Promise<string> {
    const response = await this.#send(method, path, { body });
    let text = '';
    for await (const chunk of response.setEncoding('utf8')) text += String(chunk);
    const status = response.statusCode ?? 0;
    if (status >= 400)
      throw new KubernetesApiError(status, `${method} ${path}: ${status} ${extractMessage(text)}`);
    return text;
  }

  /**
   * Reports every object in a list and then every change, until `signal` aborts. Like a Kubernetes
   * client library, it resumes a watch that has ended, and lists again if the resource version has
   * expired.
   */
  async follow(
    path: string,
    onEvent: (event: ApiWatchEvent) => void,
    { signal }: { readonly signal: AbortSignal },
  ): Promise<void> {
    let resourceVersion: string | undefined;
    while (!signal.aborted) {
      try {
        if (resourceVersion === undefined) {
          const { items, metadata } = await this.ask<ObjectList>('GET', path);
          for (const object of items) onEvent({ type: 'ADDED', object });
          resourceVersion = metadata.resourceVersion;
        }
        for await (const event of this.#watch(path, resourceVersion, signal)) {
          if (event.type === 'ERROR') {
            resourceVersion = undefined;
            break;
          }
          resourceVersion = event.object.metadata.resourceVersion;
          if (event.type !== 'BOOKMARK') onEvent(event);
        }
      } catch (error) {
        if (error instanceof KubernetesApiError && error.status === 410)
          resourceVersion = undefined;
        await systemClock.sleep(200, { signal }).catch(() => undefined);
      }
    }
  }

  close(): void {
    this.#agent.destroy();
  }

  async *#watch(
    path: string,
    resourceVersion: string,
    signal: AbortSignal,
  ): AsyncGenerator<ApiWatchEvent> {
    const watchQuery = `watch=1&allowWatchBookmarks=true&resourceVersion=${resourceVersion}`;
    const response = await this.#send(
      'GET',
      `${path}${path.includes('?') ? '&' : '?'}${watchQuery}`,
      {
        signal,
      },
    );
    if (response.statusCode !== 200) {
      response.resume();
      throw new KubernetesApiError(
        response.statusCode ?? 0,
        `the API server rejected the watch on ${path}`,
      );
    }
    const lines = new LineSplitter();
    for await (const chunk of response) {
      for (const { text } of lines.push(chunk as Buffer)) yield JSON.parse(text) as ApiWatchEvent;
    }
  }

  async #send(
    method: Method,
    path: string,
    { body, signal }: { readonly body?: unknown; readonly signal?: AbortSignal },
  ): Promise<IncomingMessage> {
    const type = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json';
    const text = body === undefined ? '' : JSON.stringify(body);
    // Set Content-Length explicitly. Node omits it for DELETE, and the server would then read the
    // body as the next request.
    const length = Buffer.byteLength(text);
    const outgoing = request(`${this.url}${path}`, {
      method,
      agent: this.#agent,
      headers: {
        ...this.#authHeaders,
        'content-type': type,
        'content-length': length,
      },
      ...(signal === undefined ? {} : { signal }),
    });
    outgoing.end(text);
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
    return response;
  }
}

/** Returns the message of the Kubernetes Status object in `text`, or `text` itself if it is not JSON. */
function extractMessage(text: string): string {
  try {
    return String((JSON.parse(text) as { message?: unknown }).message);
  } catch {
    return text;
  }
}
