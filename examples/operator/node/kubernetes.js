// A minimal version of what client-go provides to a controller: a client, an informer and a work queue.
// It only reads kubeconfig files like Corral's: JSON, with a token.
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { basename } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

/** `close()` aborts the client's requests, and stops the informers and queues created with it. */
export function connect({
  kubeconfig = process.env.KUBECONFIG,
  userAgent = basename(process.argv[1]),
} = {}) {
  const { clusters, users } = JSON.parse(readFileSync(kubeconfig, 'utf8'));
  const { server, 'certificate-authority-data': ca } = clusters[0].cluster;
  const agent = new Agent({ keepAlive: true, ca: Buffer.from(ca, 'base64') });
  const closing = new AbortController();
  const { signal } = closing;

  function send(method, path, body) {
    signal.throwIfAborted();
    const headers = {
      authorization: `Bearer ${users[0].user.token}`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
      'user-agent': userAgent,
    };
    return new Promise((resolve, reject) => {
      request(server + path, { method, headers, agent }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body));
    });
  }

  /** Like client-go, retries a request if the server sends Retry-After. */
  async function open(method, path, body) {
    for (let attempt = 1; ; attempt += 1) {
      const response = await send(method, path, body);
      const { statusCode: code, headers } = response;
      if (code < 300) return response;
      const errorBody = await text(response);
      if (headers['retry-after'] === undefined || attempt > 10) {
        const isStatus = headers['content-type']?.startsWith('application/json');
        throw errorOf({ code, message: isStatus ? JSON.parse(errorBody).message : errorBody });
      }
      await sleep(headers['retry-after'] * 1000, undefined, { signal });
    }
  }

  return {
    signal,
    /** `namespace` is null for a cluster-scoped kind. */
    resource: (apiVersion, kind, namespace = 'default') =>
      resource({ open, signal }, { apiVersion, kind, namespace }),
    close() {
      closing.abort();
      agent.destroy();
    },
  };
}

function resource({ open, signal }, { apiVersion, kind, namespace }) {
  const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  const scope = namespace === null ? '' : `/namespaces/${namespace}`;
  const collectionPath = `${group}${scope}/${kind.toLowerCase()}s`;
  const call = async (...args) => JSON.parse(await text(await open(...args)));
  const withType = (object) => ({ apiVersion, kind, ...object });
  return {
    signal,
    get: (name) => call('GET', `${collectionPath}/${name}`),
    list: (query) =>
      call('GET', query ? `${collectionPath}?${new URLSearchParams(query)}` : collectionPath),
    create: (object) => call('POST', collectionPath, withType(object)),
    update: (object) => call('PUT', `${collectionPath}/${object.metadata.name}`, withType(object)),
    updateStatus: (object) =>
      call('PUT', `${collectionPath}/${object.metadata.name}/status`, withType(object)),
    patch: (name, changes) => call('PATCH', `${collectionPath}/${name}`, changes),
    delete: (name) => call('DELETE', `${collectionPath}/${name}`),
    /** Yields the events after `query.resourceVersion`, until the server closes the watch. */
    async *watch(query) {
      const response = await open(
        'GET',
        `${collectionPath}?watch=true&${new URLSearchParams(query)}`,
      );
      let partialLine = '';
      for await (const chunk of response.setEncoding('utf8')) {
        const lines = (partialLine + chunk).split('\n');
        partialLine = lines.pop();
        for (const event of lines.map((line) => JSON.parse(line))) {
          if (event.type === 'ERROR') throw errorOf(event.object);
          yield event;
        }
      }
    },
  };
}

function errorOf({ code, message }) {
  return Object.assign(new Error(`${code} ${message}`), { code });
}

/** For `catch`: 404 is NotFound, 409 is AlreadyExists or Conflict. */
export function ignore(code) {
  return (error) => {
    if (error.code !== code) throw error;
  };
}

/**
 * Keeps a cache of `objects`, and returns it once it is filled. `changed(object, old)` is called for
 * new and changed objects. `deleted(object)` receives `{ finalStateUnknown: object }` if the deletion
 * was only noticed by listing again.
 */
export function inform(objects, { query = {}, changed = () => {}, deleted = () => {} } = {}) {
  const objectsByName = new Map();
  const cache = {
    get: (name) => structuredClone(objectsByName.get(name)),
    list: () => structuredClone([...objectsByName.values()]),
  };
  let resourceVersion;

  function upsert(object) {
    const old = objectsByName.get(object.metadata.name);
    objectsByName.set(object.metadata.name, object);
    changed(object, old);
  }

  async function list() {
    const { items, metadata } = await objects.list(query);
    for (const [name, old] of objectsByName) {
      if (items.some((item) => item.metadata.name === name)) continue;
      objectsByName.delete(name);
      deleted({ finalStateUnknown: old });
    }
    items.forEach(upsert);
    resourceVersion = metadata.resourceVersion;
  }

  async function watch() {
    for await (const { type, object } of objects.watch({ ...query, resourceVersion })) {
      resourceVersion = object.metadata.resourceVersion;
      if (type === 'DELETED') {
        objectsByName.delete(object.metadata.name);
        deleted(object);
      } else upsert(object);
    }
  }

  async function listAndWatch(onSynced) {
    for (let failures = 0; !objects.signal.aborted;) {
      try {
        if (resourceVersion === undefined) await list();
        onSynced(cache);
        await watch();
        failures = 0;
      } catch (error) {
        // The server no longer has the events since that resource version.
        if (error.code === 410) resourceVersion = undefined;
        await sleep(backoffMs(failures++), undefined, { ref: !objects.signal.aborted });
      }
    }
  }

  return new Promise((resolve) => void listAndWatch(resolve));
}

/**
 * A deduplicated queue of names. `run(reconcile)` calls `reconcile(name)` for one name at a time.
 * A name is requeued after an error, or if the result has `requeueAfterMs`.
 */
export function workQueue({ signal }) {
  const queued = new Set();
  const failures = new Map();
  const scheduled = new Map();
  let wake = () => {};

  function add(name) {
    queued.add(name);
    wake();
  }

  /** If a name is scheduled twice, the earlier time wins. */
  function addAfter(name, ms) {
    const dueAt = performance.now() + ms;
    if (scheduled.get(name)?.dueAt <= dueAt) return;
    clearTimeout(scheduled.get(name)?.timer);
    const timer = setTimeout(() => {
      scheduled.delete(name);
      add(name);
    }, ms);
    scheduled.set(name, { dueAt, timer: timer.unref() });
  }

  async function processName(name, reconcile) {
    try {
      const result = await reconcile(name);
      failures.delete(name);
      if (result?.requeueAfterMs !== undefined) addAfter(name, result.requeueAfterMs);
    } catch (error) {
      if (!signal.aborted) console.error(`reconcile ${name}: ${error.message}`);
      const count = failures.get(name) ?? 0;
      failures.set(name, count + 1);
      addAfter(name, backoffMs(count));
    }
  }

  async function work(reconcile) {
    while (!signal.aborted) {
      const [name] = queued;
      if (queued.delete(name)) await processName(name, reconcile);
      else await new Promise((resolve) => (wake = resolve));
    }
  }

  return { add, run: (reconcile) => void work(reconcile) };
}

function backoffMs(failures) {
  return Math.min(5 * 2 ** failures, 1000);
}

/** For tests: polls `check` until it stops throwing and returns its result, or rethrows after 6 s. */
export async function eventually(check) {
  const deadline = performance.now() + 6000;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await sleep(50);
    }
  }
}
