// Summarizes and deletes the data that clients have written to a store, in whichever of the v2 and
// v3 APIs it serves. The summary excludes the boot's test key and the directories in `bootKeys`.
import { errorMessage } from '@corral/kit';
import { ClusterError } from '../errors.js';
import { httpProbe, basicAuthHeader, parseErrorMessage, isAuthError } from './http-probe.js';
import { base64, postAsUser } from './v3-adapter.js';

export type StoreContents = {
  /** The number of v3 keys. */
  readonly v3Keys: number;
  /** The top-level v2 keys. */
  readonly v2Keys: readonly string[];
  /**
   * Why the contents could not be read, for example because a password is required or the store did
   * not respond.
   */
  readonly refusal?: string;
};

const requestTimeoutMs = 10_000;
/**
 * The v2 directories that do not count as user data. A boot creates /corral for its test write.
 * /coreos.com holds the settings that CoreOS programs share.
 */
export const bootKeys = ['/corral', '/coreos.com'];
const testKey = '/corral/ready';
/** The key `\0`. As both `key` and `range_end` of a v3 request, it selects all keys. */
const allKeys = base64('\0');
const markerKey = base64('corral/emptied');
const batchSize = 32;

export async function readStoreContents(url: string): Promise<StoreContents> {
  try {
    const [before, after, v2Keys] = await Promise.all([
      countV3Keys(url, { key: allKeys, range_end: base64(testKey) }),
      countV3Keys(url, { key: base64(`${testKey}\0`), range_end: allKeys }),
      listV2Keys(url),
    ]);
    const v3Keys = (before ?? 0) + (after ?? 0);
    return { v3Keys, v2Keys: v2Keys.filter((key) => !bootKeys.includes(key)) };
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return { v3Keys: 0, v2Keys: [], refusal: error.message };
  }
}

/**
 * Removes all keys, leases, users, roles and alarms. In the v2 API, keeps the users, the hidden
 * keys and /coreos.com. `urls` lists all members; most requests go to the first. If authentication
 * is enabled, it is first disabled with `user` (root:PASSWORD). Throws ClusterError E_FAILED or
 * E_TIMEOUT.
 */
export async function clearStore(urls: readonly string[], user?: string): Promise<void> {
  try {
    await clearWithoutAuth(urls);
  } catch (error) {
    if (user === undefined || !isAuthError(errorMessage(error))) throw error;
    await disableAuthentication(urls[0] ?? '', user);
    await clearWithoutAuth(urls);
  }
}

/** Disables authentication in both APIs, because `etcdctl auth enable` may have enabled it in both. */
async function disableAuthentication(url: string, user: string): Promise<void> {
  const v2Options = {
    method: 'DELETE',
    authorization: basicAuthHeader(user),
    timeoutMs: requestTimeoutMs,
  };
  const requests = [
    () => postAsUser(user, url, 'auth/disable', {}),
    () => httpProbe(`${url}/v2/auth/enable`, v2Options),
  ];
  for (const request of requests) {
    const response = await request();
    if (response === undefined) throw noResponseError(url);
    // Also accept 404 (the store does not serve that API) and 409 (authentication is already disabled).
    if (![200, 404, 409].includes(response.status)) throw rejectionError(response.body);
  }
}

async function clearWithoutAuth(urls: readonly string[]): Promise<void> {
  const [url = ''] = urls;
  const [v3Keys, v2Keys] = await awaitBoth([
    countV3Keys(url, { key: allKeys, range_end: allKeys }),
    listV2Keys(url),
  ]);
  const keys = v2Keys.filter((key) => key !== '/coreos.com');
  await forEachInBatches(keys, (key) =>
    sendWrite(`${url}/v2/keys/${encodeURIComponent(key.slice(1))}?recursive=true`, {
      method: 'DELETE',
    }),
  );
  if (v3Keys !== undefined) await clearV3(urls);
}

async function clearV3(urls: readonly string[]): Promise<void> {
  const [url = ''] = urls;
  const deleteResponse = await writeV3(url, 'kv/deleterange', { key: allKeys, range_end: allKeys });
  // Run both concurrently, so that their writes share consensus rounds. `advanceRevision` fails
  // while an alarm is active, so retry it after the alarms have been cleared.
  const [hasAdvanced] = await awaitBoth([
    advanceRevision(url).then(
      () => true,
      () => false,
    ),
    clearV3Metadata(urls, deleteResponse),
  ]);
  if (!hasAdvanced) await advanceRevision(url);
}

/**
 * Moves the store past the revision that deleted the old keys, by writing and deleting a marker
 * key. Otherwise a client that watches from the current revision would receive those deletions.
 */
async function advanceRevision(url: string): Promise<void> {
  await writeV3(url, 'kv/put', { key: markerKey });
  await writeV3(url, 'kv/deleterange', { key: markerKey });
}

/**
 * Removes the leases, users, roles and alarms. No keys are left at this point, so revoking the leases creates
 * no revision.
 */
async function clearV3Metadata(urls: readonly string[], deleteResponse: V3Response): Promise<void> {
  const [url = ''] = urls;
  const [leases, users, roles, alarms] = await Promise.all(
    ['lease/leases', 'auth/user/list', 'auth/role/list', 'maintenance/alarm'].map((path) =>
      writeV3(url, path, {}),
    ),
  );
  await forEachInBatches(leases?.leases ?? [], ({ ID }) => writeV3(url, 'lease/revoke', { ID }));
  await forEachInBatches(users?.users ?? [], (name) => writeV3(url, 'auth/user/delete', { name }));
  await forEachInBatches(roles?.roles ?? [], (role) => writeV3(url, 'auth/role/delete', { role }));
  await disarmAlarms(urls, alarms?.alarms ?? [], deleteResponse);
}

async function disarmAlarms(
  urls: readonly string[],
  activeAlarms: readonly object[],
  { header }: V3Response,
): Promise<void> {
  const [url = ''] = urls;
  if (activeAlarms.length === 0) return;
  // The alarm would be raised again unless the database file shrinks, so compact and defragment first.
  await writeV3(url, 'kv/compaction', { revision: header?.revision, physical: true });
  for (const memberUrl of urls) await writeV3(memberUrl, 'maintenance/defragment', {});
  await forEachInBatches(activeAlarms, (alarm) =>
    writeV3(url, 'maintenance/alarm', { action: 'DEACTIVATE', ...alarm }),
  );
}

/** The JSON gateway encodes 64-bit numbers as strings, and omits empty fields. */
type V3Response = {
  readonly header?: { readonly revision?: string };
  readonly leases?: readonly { readonly ID: string }[];
  readonly users?: readonly string[];
  readonly roles?: readonly string[];
  readonly alarms?: readonly { readonly memberID?: string; readonly alarm?: string }[];
};

/** Returns undefined if the store does not serve the v3 API. */
async function countV3Keys(url: string, range: object): Promise<number | undefined> {
  const body = JSON.stringify({ ...range, count_only: true, serializable: true });
  const text = await sendRead(`${url}/v3/kv/range`, { method: 'POST', body });
  return text === undefined
    ? undefined
    : Number((JSON.parse(text) as { count?: string }).count ?? 0);
}

/** Returns the top-level keys, or an empty list if the store does not serve the v2 API. */
async function listV2Keys(url: string): Promise<readonly string[]> {
  const text = await sendRead(`${url}/v2/keys/`, { method: 'GET' });
  if (text === undefined) return [];
  const { node } = JSON.parse(text) as {
    readonly node: { readonly nodes?: readonly { readonly key: string }[] };
  };
  return (node.nodes ?? []).map(({ key }) => key);
}

async function writeV3(url: string, path: string, message: object): Promise<V3Response> {
  const target = `${url}/v3/${path}`;
  return JSON.parse(
    await sendWrite(target, { method: 'POST', body: JSON.stringify(message) }),
  ) as V3Response;
}

type RequestOptions = { readonly method: string; readonly body?: string };

/** Returns the response body, or undefined on a 404. */
async function sendRead(url: string, options: RequestOptions): Promise<string | undefined> {
  const response = await httpProbe(url, { ...options, timeoutMs: requestTimeoutMs });
  if (response === undefined) throw noResponseError(url);
  if (response.status === 404) return undefined;
  if (response.status === 200) return response.body;
  throw rejectionError(response.body);
}

async function sendWrite(url: string, options: RequestOptions): Promise<string> {
  const response = await httpProbe(url, { ...options, timeoutMs: requestTimeoutMs });
  if (response === undefined) throw noResponseError(url);
  // Ignore a 404: another client has already deleted the item, or its lease has expired.
  if ([200, 404].includes(response.status) || compactedPattern.test(response.body))
    return response.body;
  throw rejectionError(response.body);
}

/** Matches the error for compacting a revision twice, which is harmless. */
const compactedPattern = /required revision has been compacted/;

function noResponseError(url: string): ClusterError {
  const { host } = new URL(url);
  return new ClusterError(
    'E_TIMEOUT',
    `the store at ${host} did not respond to a request for its keys`,
    {
      remedies: ['wait a moment, then retry'],
    },
  );
}

function rejectionError(text: string): ClusterError {
  const reason = parseErrorMessage(text);
  const credentialsRemedy =
    "pass root's credentials, because authentication is enabled: reset accepts --user root:PASSWORD, or ETCDCTL_USER";
  return new ClusterError('E_FAILED', `the store refused access to its keys: ${reason}`, {
    remedies: [isAuthError(reason) ? credentialsRemedy : 'start over: corral up NAME --recreate'],
  });
}

/** Like `Promise.all`, but waits for both promises before it rejects. The error of the first takes precedence. */
async function awaitBoth<A, B>([first, second]: readonly [Promise<A>, Promise<B>]): Promise<
  [A, B]
> {
  await Promise.allSettled([first, second]);
  return [await first, await second];
}

async function forEachInBatches<T>(
  items: readonly T[],
  run: (item: T) => Promise<unknown>,
): Promise<void> {
  for (let offset = 0; offset < items.length; offset += batchSize) {
    await Promise.all(items.slice(offset, offset + batchSize).map(run));
  }
}
