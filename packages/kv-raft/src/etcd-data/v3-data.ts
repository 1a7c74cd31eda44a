// Reads the v3 data of a real etcd from its database, and then applies the WAL entries that the
// database does not include yet. Such entries exist because etcd commits the database up to 100 ms
// after the WAL.
import {
  DatabaseReader,
  MessageType,
  readDelimitedFields,
  requestHeader,
  text,
} from '@corral/v3-protocol';
import type { DatabaseReaderOptions } from '@corral/v3-protocol';
import type { Clock } from '@corral/kit';
import { wrapWithSender, commandType } from '../api/v3/machine/commands.js';
import { V3Machine } from '../api/v3/machine/v3-machine.js';
import { encodeRequest } from '../disk/request-codec.js';
import type { V3Command } from '../disk/request-codec.js';
import { LongCommand } from '../member/state/machine.js';
import { EtcdDataError } from './errors.js';
import type { EtcdEntry } from './log-reader.js';

/**
 * Maps the field numbers of etcd's requests to Corral's command types. Alarms are omitted, because
 * they belong to the old cluster.
 */
const commandTypesByField: ReadonlyMap<number, number> = new Map([
  [4, commandType.put],
  [5, commandType.deleteRange],
  [6, commandType.txn],
  [7, commandType.compact],
  [8, commandType.leaseGrant],
  [9, commandType.leaseRevoke],
  [1000, commandType.authEnable],
  [1011, commandType.authDisable],
  [1100, commandType.userAdd],
  [1101, commandType.userDelete],
  [1103, commandType.userChangePassword],
  [1104, commandType.userGrantRole],
  [1105, commandType.userRevokeRole],
  [1200, commandType.roleAdd],
  [1201, commandType.roleDelete],
  [1203, commandType.roleGrantPermission],
  [1204, commandType.roleRevokePermission],
]);
const anonymousRequestId = { session: 0, sequence: 0, low: 0 };
const headerField = 100;
/**
 * The field that marks an entry as a v2 request. It must be checked first, because the other fields
 * of a v2 request reuse the numbers in `commandTypesByField`.
 */
const v2Field = 2;
/** Old etcd releases log the plaintext password for these commands, and store the hash only in the database. */
const passwordCommands: readonly number[] = [commandType.userAdd, commandType.userChangePassword];
const credentials = new MessageType('Credentials', { name: text(1), password: text(2) });

/**
 * Loads the etcd database at `path`, and applies the `entries` that it does not include yet. Throws
 * EtcdDataError, or the error from reading the file.
 */
export function readV3Data(
  path: string,
  entries: readonly EtcdEntry[],
  clock: Clock,
  options: DatabaseReaderOptions = {},
): V3Machine {
  const machine = new V3Machine({ clock, defer: (run) => run() });
  using database = new DatabaseReader(path, options);
  const { appliedIndex, compactRevision } = database.progress();
  machine.store.load({
    compactRevision,
    versions: readKeyVersions(database),
    leases: database.leases().map(({ id, ttl }) => ({ id, grantedTtl: ttl })),
  });
  machine.auth.restore(database.auth());
  for (const { type, index, term, data } of entries) {
    if (type !== 0 || index <= appliedIndex || data.length === 0) continue;
    const logged = decodeLoggedCommand(data);
    if (logged === undefined) continue;
    if (logged.userWithoutHash !== undefined) {
      // Skip the entry if the database already has this user and the password hash. This happens up to etcd
      // 3.3, where changes to users do not advance the database's applied index (`consistent_index`).
      if (machine.auth.user(logged.userWithoutHash) !== undefined) continue;
      const dataDir = path.replace(/\/member\/snap\/db$/, '');
      throw new EtcdDataError(
        'E_ETCD_DAMAGED',
        `the user ${logged.userWithoutHash} was added just before the etcd in ${dataDir} was killed, ` +
          'so the password hash was not saved. Start that etcd once more and stop it with ' +
          'SIGTERM',
      );
    }
    const encoded = encodeRequest(anonymousRequestId, { kind: 'v3', ...logged.command });
    const entry = { kind: 'command', index, term, data: encoded, change: undefined } as const;
    const result = machine.apply(entry);
    if (result instanceof LongCommand) result.finish();
  }
  return machine;
}

function* readKeyVersions(database: DatabaseReader) {
  for (const { kv } of database.revisions()) yield kv;
}

type LoggedCommand = {
  readonly command: V3Command;
  /** The name of the user, if the command carries a plaintext password instead of a hash. */
  readonly userWithoutHash?: string;
};

/**
 * Converts an etcd log entry to a Corral v3 command. Returns undefined if the entry does not affect
 * the imported v3 data.
 */
function decodeLoggedCommand(data: Buffer): LoggedCommand | undefined {
  const fields = readDelimitedFields(data);
  if (fields.has(v2Field)) return undefined;
  for (const [field, bytes] of fields) {
    const type = commandTypesByField.get(field);
    if (type !== undefined) {
      // Replay compactions without a user, because etcd has already authorized them by its own rules.
      if (type === commandType.compact) return { command: { type, bytes } };
      const header = requestHeader.decode(fields.get(headerField) ?? Buffer.alloc(0));
      const caller = { name: header.username, revision: header.authRevision };
      const { name, password } = credentials.decode(
        passwordCommands.includes(type) ? bytes : emptyBuffer,
      );
      return {
        command: wrapWithSender(caller, { type, bytes }),
        ...(password === '' ? {} : { userWithoutHash: name }),
      };
    }
  }
  return undefined;
}

const emptyBuffer = Buffer.alloc(0);
