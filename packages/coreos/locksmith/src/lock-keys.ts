// Computes the etcd keys of each group's reboot lock, and of the holder metadata that Corral stores
// next to it. No I/O.
import { LocksmithError } from './errors.js';

const lockRoot = '/coreos.com/updateengine/rebootlock';
export const groupsDir = `${lockRoot}/groups`;

/** Returns the etcd directory of a group's lock. '' is the default group. Throws LocksmithError (E_LOCK_GROUP). */
export function lockDirForGroup(group: string): string {
  if (group === '') return lockRoot;
  if (group === '.' || group === '..') {
    // etcd resolves these as relative paths, which would select another group's lock.
    throw new LocksmithError('E_LOCK_GROUP', `a group cannot have the name "${group}"`);
  }
  return `${groupsDir}/${queryEscape(group)}`;
}

/** Returns the group name for a directory under `groupsDir`, or undefined if it is not validly escaped. */
export function parseGroupName(dir: string): string | undefined {
  const name = dir.slice(groupsDir.length + 1).replaceAll('+', ' ');
  try {
    return decodeURIComponent(name);
  } catch {
    return undefined;
  }
}

/**
 * Escapes an ID for use as one segment of an etcd key. A leading `.` or `_` is escaped too, because
 * etcd would treat it as a relative path or a hidden key.
 */
export function escapeKeySegment(id: string): string {
  if (id === '') return '%';
  return queryEscape(id).replace(/^[._]/, (first) => (first === '.' ? '%2E' : '%5F'));
}

/**
 * Escapes text like Go's url.QueryEscape. The etcd client escapes the key again, so the escape
 * sequences become part of the stored key.
 */
function queryEscape(text: string): string {
  return encodeURIComponent(text)
    .replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`)
    .replaceAll('%20', '+');
}
