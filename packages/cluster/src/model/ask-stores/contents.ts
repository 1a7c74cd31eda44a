// Summarizes and deletes the data that clients have written to a store, in whichever of the v2 and
// v3 APIs it serves. The summary excludes the keys that a boot creates.
import { errorMessage } from '@corral/kit';
import { ClusterError } from '../errors.js';
import { ask, basic, messageOf, wantsRoot } from './ask.js';
import { base64, postAs } from './v3-adapter.js';

export type Contents = {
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

const limitMs = 10_000;
/**
 * The v2 directories that a boot creates: one for its test write, and one for the settings that
 * CoreOS programs share.
 */
export const ofBoot = ['/corral', '/coreos.com'];
const proofKey = '/corral/ready';
/** The key `\0`, which selects all keys when it is used as both the start and the end of a range. */
const all = base64('\0');
const emptiedKey = base64('corral/emptied');
const atOnce = 32;

export async function contentsOf(url: string): Promise<Contents> {
  try {
    const [before, after, v2Keys] = await Promise.all([
      count(url, { key: all, range_end: base64(proofKey) }),
      count(url, { key: base64(`${proofKey}\0`), range_end: all }),
      listV2(url),
    ]);
    const v3Keys = (before ?? 0) + (after ?? 0);
    return { v3Keys, v2Keys: v2Keys.filter((key) => !ofBoot.includes(key)) };
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return { v3Keys: 0, v2Keys: [], refusal: error.message };
  }
}

/**
 * Removes all keys, leases, users, roles and alarms, except for the hidden keys and the users of
 * the v2 API. `urls` lists all members, and the requests go to the first. If the store requires a
 * password, `user` (root:PASSWORD) is used to disable authentication first. Throws ClusterError
 * E_FAILED.
 */
export async function emptyStore(urls: readonly string[], user?: string): Promise<void> {
  try {
    await emptyAsGuest(urls);
  } catch (error) {
    if (user === undefined || !wantsRoot(errorMessage(error))) throw error;
    await disableAuthentication(urls[0] ?? '', user);
    await emptyAsGuest(urls);
  }
}

/** Disables authentication in both APIs, because `etcdctl auth enable` enables it in both. */
async function disableAuthentication(url: string, user: string): Promise<void> {
  const ofV2 = { method: 'DELETE', authorization: basic(user), timeoutMs: limitMs };
  const requests = [
    () => postAs(user, url, 'auth/disable', {}),
    () => ask(`${url}/v2/auth/enable`, ofV2),
  ];
  for (const request of requests) {
    const answer = await request();
    if (answer === undefined) throw silent(url);
    // 404 means that the store does not serve that API, and 409 that authentication is already
    // disabled.
    if (![200, 404, 409].includes(answer.status)) throw refused(answer.body);
  }
}

async function emptyAsGuest(urls: readonly string[]): Promise<void> {
  const [url = ''] = urls;
  const [v3Keys, v2Keys] = await allOf([count(url, { key: all, range_end: all }), listV2(url)]);
  const keys = v2Keys.filter((key) => key !== '/coreos.com');
  await eachOf(keys, (key) =>
    change(`${url}/v2/keys/${encodeURIComponent(key.slice(1))}?recursive=true`, {
      method: 'DELETE',
    }),
  );
  if (v3Keys !== undefined) await emptyV3(urls);
}

async function emptyV3(urls: readonly string[]): Promise<void> {
  const [url = ''] = urls;
  const deleted = await changeV3(url, 'kv/deleterange', { key: all, range_end: all });
  // Run both concurrently, so that their writes share consensus rounds. An active alarm rejects the
  // marker key, so retry that afterwards.
  const [isMarked] = await allOf([
    markEmptied(url).then(
      () => true,
      () => false,
    ),
    removeRest(urls, deleted),
  ]);
  if (!isMarked) await markEmptied(url);
}

/**
 * Writes and deletes a marker key. Clients list keys and then watch from the current revision,
 * which must not contain the deletions of the old keys.
 */
async function markEmptied(url: string): Promise<void> {
  await changeV3(url, 'kv/put', { key: emptiedKey });
  await changeV3(url, 'kv/deleterange', { key: emptiedKey });
}

/** Removes leases, users, roles and alarms. No keys are left, so this creates no revision. */
async function removeRest(urls: readonly string[], deleted: Answer): Promise<void> {
  const [url = ''] = urls;
  const [leases, users, roles, alarms] = await Promise.all(
    ['lease/leases', 'auth/user/list', 'auth/role/list', 'maintenance/alarm'].map((path) =>
      changeV3(url, path, {}),
    ),
  );
  await eachOf(leases?.leases ?? [], ({ ID }) => changeV3(url, 'lease/revoke', { ID }));
  await eachOf(users?.users ?? [], (name) => changeV3(url, 'auth/user/delete', { name }));
  await eachOf(roles?.roles ?? [], (role) => changeV3(url, 'auth/role/delete', { role }));
  await endAlarms(urls, alarms?.alarms ?? [], deleted);
}

async function endAlarms(
  urls: readonly string[],
  full: readonly object[],
  { header }: Answer,
): Promise<void> {
  const [url = ''] = urls;
  if (full.length === 0) return;
  // The alarm would be raised again unless the database file shrinks, so compact and defragment first.
  await changeV3(url, 'kv/compaction', { revision: header?.revision, physical: true });
  for (const member of urls) await changeV3(member, 'maintenance/defragment', {});
  await eachOf(full, (alarm) =>
    changeV3(url, 'maintenance/alarm', { action: 'DEACTIVATE', ...alarm }),
  );
}

/** The JSON gateway encodes 64-bit numbers as strings, and omits empty fields. */
type Answer = {
  readonly header?: { readonly revision?: string };
  readonly leases?: readonly { readonly ID: string }[];
  readonly users?: readonly string[];
  readonly roles?: readonly string[];
  readonly alarms?: readonly { readonly memberID?: string; readonly alarm?: string }[];
};

/** Returns undefined if the store does not serve the v3 API. */
async function count(url: string, range: object): Promise<number | undefined> {
  const body = JSON.stringify({ ...range, count_only: true, serializable: true });
  const text = await look(`${url}/v3/kv/range`, { method: 'POST', body });
  return text === undefined
    ? undefined
    : Number((JSON.parse(text) as { count?: string }).count ?? 0);
}

/** Returns the top-level keys, or an empty list if the store does not serve the v2 API. */
async function listV2(url: string): Promise<readonly string[]> {
  const text = await look(`${url}/v2/keys/`, { method: 'GET' });
  if (text === undefined) return [];
  const { node } = JSON.parse(text) as {
    readonly node: { readonly nodes?: readonly { readonly key: string }[] };
  };
  return (node.nodes ?? []).map(({ key }) => key);
}

async function changeV3(url: string, path: string, message: object): Promise<Answer> {
  const target = `${url}/v3/${path}`;
  return JSON.parse(
    await change(target, { method: 'POST', body: JSON.stringify(message) }),
  ) as Answer;
}

type Question = { readonly method: string; readonly body?: string };

/** Returns the response body, or undefined on a 404. */
async function look(url: string, question: Question): Promise<string | undefined> {
  const answer = await ask(url, { ...question, timeoutMs: limitMs });
  if (answer === undefined) throw silent(url);
  if (answer.status === 404) return undefined;
  if (answer.status === 200) return answer.body;
  throw refused(answer.body);
}

/** Returns the response body. */
async function change(url: string, question: Question): Promise<string> {
  const answer = await ask(url, { ...question, timeoutMs: limitMs });
  if (answer === undefined) throw silent(url);
  // A 404 is fine: another client has deleted the item, or it went with its lease.
  if ([200, 404].includes(answer.status) || isCompacted.test(answer.body)) return answer.body;
  throw refused(answer.body);
}

/** The error for a revision that has already been compacted. */
const isCompacted = /required revision has been compacted/;

function silent(url: string): ClusterError {
  const { host } = new URL(url);
  return new ClusterError(
    'E_TIMEOUT',
    `the store at ${host} did not respond to a request for its keys`,
    {
      remedies: ['wait a moment, then retry'],
    },
  );
}

function refused(text: string): ClusterError {
  const reason = messageOf(text);
  const asRoot =
    "pass root's credentials, because authentication is enabled: reset accepts --user root:PASSWORD, or ETCDCTL_USER";
  return new ClusterError('E_FAILED', `the store refused access to its keys: ${reason}`, {
    remedies: [wantsRoot(reason) ? asRoot : 'start over: corral up --recreate'],
  });
}

/** Like `Promise.all`, but waits for both promises before it rejects. The error of the first takes precedence. */
async function allOf<A, B>([first, second]: readonly [Promise<A>, Promise<B>]): Promise<[A, B]> {
  await Promise.allSettled([first, second]);
  return [await first, await second];
}

async function eachOf<T>(items: readonly T[], run: (item: T) => Promise<unknown>): Promise<void> {
  for (let from = 0; from < items.length; from += atOnce) {
    await Promise.all(items.slice(from, from + atOnce).map(run));
  }
}
