// The discovery client, which registers under the token and waits for the other members. Its
// requests, their order and its messages match etcd's, so that real etcd members and ours find each
// other (etcd 2.3 documentation, dev-internal/discovery_protocol.md).
//
// It improves on etcd's client in three ways:
// - A member that was killed while waiting resumes waiting after a restart.
// - After each change, the members are listed again to count them.
// - A member that registers after the cluster is full removes its key.
import { open, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { backoff, errorMessage, makeDirs } from '@corral/kit';
import type { Clock, Logger, Prng } from '@corral/kit';
import { isUnknownPath } from '@corral/etcd-client';
import { parseInitialCluster } from './urls.js';
import { sendDiscoveryRequest } from './discovery-http.js';
import type {
  DiscoveryResponse,
  DiscoveryHttpOptions,
  DiscoveryRequest,
} from './discovery-http.js';
import { BootstrapError } from './bootstrap-error.js';

export type DiscoveryOptions = DiscoveryHttpOptions & {
  /** The URL exactly as configured, because member and cluster IDs are hashed from it. */
  readonly url: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly dataDir: string;
  /** The file that records the registration until the member has been created. */
  readonly stateFile: string;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly signal?: AbortSignal | undefined;
};

type DiscoveryResult = {
  /** `full` means that the cluster was complete before this member arrived. */
  readonly kind: 'cluster' | 'full';
  readonly cluster: ReadonlyMap<string, readonly string[]>;
};

type Registration = {
  readonly key: string;
  readonly value: string;
  readonly createdIndex: bigint;
};
type TokenListing = {
  readonly size: number;
  readonly registrations: readonly Registration[];
  readonly etcdIndex: number;
};

const requestTimeoutMs = 5_000;
/**
 * The timeout for a watch request. Discovery services end a watch after a few minutes, so a service
 * that stays silent for longer is considered down.
 */
const watchTimeoutMs = 6 * 60_000;

/** Registers the member `id` and waits until the cluster is complete. Throws BootstrapError. */
export async function joinDiscovery(
  options: DiscoveryOptions,
  id: string,
): Promise<DiscoveryResult> {
  const client = new DiscoveryClient(options);
  const value = options.peerUrls
    .map((url) => `${options.name}=${url}`)
    .sort()
    .join(',');
  const initialListing = await client.list();
  if (isFullWithoutMember(initialListing, id)) return clusterFullResult(options, initialListing);
  await client.register(id, value);
  for (;;) {
    const listing = await client.list();
    if (isFullWithoutMember(listing, id)) {
      await client.unregister(id);
      return clusterFullResult(options, listing);
    }
    const members = listing.registrations.slice(0, listing.size);
    if (members.length >= listing.size) {
      options.logger.info(`found ${listing.size} needed peer(s)`);
      return { kind: 'cluster', cluster: buildCluster(options, members) };
    }
    await client.waitForMore(listing);
  }
}

/** Waits until the cluster is complete, without registering. Used by proxies. */
export async function waitForDiscoveredCluster(
  options: DiscoveryOptions,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const client = new DiscoveryClient(options);
  for (;;) {
    const listing = await client.list();
    const members = listing.registrations.slice(0, listing.size);
    if (members.length >= listing.size) return buildCluster(options, members);
    await client.waitForMore(listing);
  }
}

class DiscoveryClient {
  readonly #options: DiscoveryOptions;
  readonly #backoff: { next(): number; reset(): void };

  constructor(options: DiscoveryOptions) {
    this.#options = options;
    const { prng } = options;
    this.#backoff = backoff({ firstMs: 250, maxMs: 60_000, jitter: 0.2, prng });
  }

  /** Fetches the cluster size and the registrations, in order of creation. */
  async list(): Promise<TokenListing> {
    const query = 'quorum=false&recursive=false&sorted=false';
    const sizeResponse = await this.#sendWithRetry({
      method: 'GET',
      url: this.#url(`/_config/size?${query}`),
      timeoutMs: requestTimeoutMs,
    });
    const size = parseSize(this.#parse(sizeResponse));
    const response = await this.#sendWithRetry({
      method: 'GET',
      url: this.#url(`?${query}`),
      timeoutMs: requestTimeoutMs,
    });
    const registrations = (this.#parse(response).node?.nodes ?? [])
      .filter((node) => baseName(node.key) !== '_config')
      .map((node) => ({
        key: baseName(node.key),
        value: node.value ?? '',
        createdIndex: BigInt(node.createdIndex ?? '0'),
      }))
      .sort((a, b) => (a.createdIndex < b.createdIndex ? -1 : 1));
    this.#backoff.reset();
    return { size, registrations, etcdIndex: response.etcdIndex };
  }

  /** Creates this member's key. A key that an earlier run of this member created counts as success. */
  async register(id: string, value: string): Promise<void> {
    const { stateFile, url, dataDir } = this.#options;
    const savedState = await readFile(stateFile, 'utf8').catch(() => '');
    const state = JSON.stringify({ url, id, value });
    await saveState(stateFile, state);
    const response = await this.#sendWithRetry({
      method: 'PUT',
      url: this.#url(`/${id}?prevExist=false`),
      body: `value=${encodeURIComponent(value)}`,
      timeoutMs: requestTimeoutMs,
    });
    if (response.status === 201 || response.status === 200) return;
    if (response.status === 412) {
      if (savedState === state || (await this.#isOwnRegistration(id, value))) return;
      throw new BootstrapError(
        'E_DISCOVERY',
        `member "${this.#options.name}" has previously registered with discovery service token ` +
          `(${url}). But etcd could not find valid cluster configuration in the given data dir ` +
          `(${dataDir}). Please check the given data dir path if the previous bootstrap succeeded ` +
          'or use a new discovery token if the previous bootstrap failed.',
      );
    }
    this.#parse(response);
  }

  /** Removes this member's key, because the cluster was complete before it registered. */
  async unregister(id: string): Promise<void> {
    await rm(this.#options.stateFile, { force: true });
    await this.#send({
      method: 'DELETE',
      url: this.#url(`/${id}`),
      timeoutMs: requestTimeoutMs,
    }).catch(() => undefined);
  }

  /** Returns when a key under the token changes, or after an error and a backoff delay. */
  async waitForMore({ registrations, size, etcdIndex }: TokenListing): Promise<void> {
    const missing = size - registrations.length;
    const progress = `found ${registrations.length} peer(s)`;
    this.#options.logger.info(`${progress}, waiting for ${missing} more`);
    const url = this.#url(`?recursive=true&wait=true&waitIndex=${etcdIndex + 1}`);
    try {
      const response = await this.#send({ method: 'GET', url, timeoutMs: watchTimeoutMs });
      // Treat an unexpected response as an error, so that the client backs off. Otherwise it would
      // list the members again at once, and flood the service.
      if (response.status !== 200)
        throw new Error(`it responded to a watch with status ${response.status}`);
      if (response.etcdIndex === 0) throw new Error('its response has no X-Etcd-Index header');
    } catch (error) {
      await this.#backOff('waiting for other nodes', error);
    }
  }

  /**
   * Whether this process created the existing key for `id`. That happens when a PUT takes effect
   * but times out, and the retry then finds the key.
   */
  async #isOwnRegistration(id: string, value: string): Promise<boolean> {
    const { stateFile } = this.#options;
    const state = await readFile(stateFile, 'utf8').catch(() => '');
    if (!state.includes(id) || !this.#hasRetried) return false;
    const listing = await this.list();
    return listing.registrations.some(
      (registration) => registration.key === id && registration.value === value,
    );
  }

  #hasRetried = false;

  /** Retries indefinitely on connection errors and 5xx responses. */
  async #sendWithRetry(request: DiscoveryRequest): Promise<DiscoveryResponse> {
    for (;;) {
      try {
        const response = await this.#send(request);
        if (response.status < 500) return response;
        throw new Error(`the discovery service responded with status ${response.status}`);
      } catch (error) {
        if (error instanceof BootstrapError) throw error;
        this.#hasRetried = true;
        await this.#backOff('cluster status check', error);
      }
    }
  }

  async #backOff(operation: string, error: unknown): Promise<void> {
    const { signal, clock, logger, url } = this.#options;
    signal?.throwIfAborted();
    const pauseMs = this.#backoff.next();
    const endpoint = new URL(url).origin;
    logger.warn(`discovery: ${operation}: error connecting to ${endpoint}, retrying`, {
      inMs: Math.round(pauseMs),
      error: errorMessage(error),
    });
    await clock.sleep(pauseMs, { signal });
  }

  #send(request: DiscoveryRequest): Promise<DiscoveryResponse> {
    const { signal } = this.#options;
    return sendDiscoveryRequest(this.#options, { ...request, signal });
  }

  #url(suffix: string): string {
    // Avoid a double slash. A trailing slash cannot be stripped from the configured URL itself,
    // because member and cluster IDs are hashed from it.
    const { url } = this.#options;
    return url.endsWith('/') && suffix.startsWith('/') ? url + suffix.slice(1) : url + suffix;
  }

  /** Parses an etcd response, and throws if it is an error. */
  #parse(response: DiscoveryResponse): EtcdResponse {
    const parsed = parseResponse(response.body);
    if (parsed === undefined) {
      const reason = isUnknownPath(response)
        ? ': the path was not found; etcd 3.4 and 3.5 need --enable-v2'
        : '';
      throw this.#fatalError(`discovery: bad discovery endpoint${reason}`);
    }
    if (parsed.errorCode !== undefined) {
      const { errorCode, message = '', cause = '' } = parsed;
      if (errorCode === 100) {
        throw this.#fatalError('discovery: token not found or expired');
      }
      throw this.#fatalError(`${errorCode}: ${message} (${cause})`);
    }
    return parsed;
  }

  #fatalError(reason: string): BootstrapError {
    return new BootstrapError(
      'E_DISCOVERY',
      `failed to join discovery cluster (${reason}). discovery token ${this.#options.url} was used, ` +
        'but failed to bootstrap the cluster. please generate a new discovery token and try to ' +
        'bootstrap again.',
    );
  }
}

/** The state must survive a power loss, or the member would not recognize its own registration. */
async function saveState(path: string, state: string): Promise<void> {
  const dir = dirname(path);
  makeDirs(dir, 0o700);
  await writeFile(`${path}.tmp`, state, { mode: 0o600 });
  await syncPath(`${path}.tmp`);
  await rename(`${path}.tmp`, path);
  await syncPath(dir);
  // Also sync the parent directory, because the data directory may have just been created in it.
  await syncPath(dirname(dir));
}

async function syncPath(path: string): Promise<void> {
  const handle = await open(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

type EtcdNode = {
  readonly key: string;
  readonly value?: string;
  /** A string, because indexes may exceed 2^53. */
  readonly createdIndex?: string;
  readonly nodes?: readonly EtcdNode[];
};
type EtcdResponse = {
  readonly node?: EtcdNode;
  readonly errorCode?: number;
  readonly message?: string;
  readonly cause?: string;
};

function parseResponse(body: string): EtcdResponse | undefined {
  try {
    const quoted = body.replace(/"createdIndex":\s*(\d+)/g, '"createdIndex":"$1"');
    const parsed: unknown = JSON.parse(quoted);
    return typeof parsed === 'object' && parsed !== null ? parsed : undefined;
  } catch {
    return undefined;
  }
}

function parseSize(response: EtcdResponse): number {
  const text = response.node?.value ?? '';
  const size = /^\d+$/.test(text) ? Number(text) : 0;
  if (size > 0) return size;
  throw new BootstrapError(
    'E_DISCOVERY',
    `failed to join discovery cluster (discovery: size key is bad): "${text}" is not a ` +
      'cluster size',
  );
}

function isFullWithoutMember(listing: TokenListing, id: string): boolean {
  const members = listing.registrations.slice(0, listing.size);
  return members.length >= listing.size && !members.some((registration) => registration.key === id);
}

function clusterFullResult(options: DiscoveryOptions, listing: TokenListing): DiscoveryResult {
  const cluster = buildCluster(options, listing.registrations.slice(0, listing.size));
  return { kind: 'full', cluster };
}

function buildCluster(
  options: DiscoveryOptions,
  registrations: readonly Registration[],
): Map<string, string[]> {
  const text = registrations
    .map((registration) => registration.value.replace(/&(?=[^=&]*=)/g, ','))
    .join(',');
  let cluster: Map<string, string[]>;
  try {
    cluster = parseInitialCluster(text);
  } catch (error) {
    throw new BootstrapError(
      'E_DISCOVERY',
      `failed to join discovery cluster (discovery: invalid URL): ${errorMessage(error)}`,
    );
  }
  if (cluster.size === registrations.length) return cluster;
  throw new BootstrapError(
    'E_DISCOVERY',
    `member with duplicated name has registered with discovery service token(${options.url}). ` +
      'please check (cURL) the discovery token for more information. please do not reuse the ' +
      'discovery token and generate a new one to bootstrap the cluster.',
  );
}

function baseName(key: string): string {
  return key.slice(key.lastIndexOf('/') + 1);
}
