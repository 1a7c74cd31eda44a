// The `make-mirror` command. It copies all keys at one revision and then replays every change. The
// changes of one revision go into one transaction, unless there are too many.
import { toKeyRange } from '../../v3/bytes.js';
import { Etcd3Caller } from '../../v3/caller.js';
import type { RequestOf } from '../../v3/caller.js';
import { watchResponses } from '../../v3/watch.js';
import { toByteString } from '../../command-line/bytes.js';
import { readTlsOptions } from '../cli/connection-settings.js';
import { ExitError, badArguments } from '../cli/exit-error.js';
import { requireSingleArg } from '../cli/flags.js';
import type { CommandContext } from '../cli/context.js';

const keysPerPage = 1_000;
/**
 * etcd's default limit on operations per transaction. A revision with more changes than this, such
 * as a large range delete, is split into several transactions.
 */
const txnOperationsMax = 128;
const reportIntervalMs = 30_000;

export async function runMakeMirror(context: CommandContext): Promise<void> {
  const { args, flags, io, caller, print } = context;
  const destination = requireSingleArg(args, 'make-mirror takes one destination argument');
  if (flags.bool('no-dest-prefix') && flags.text('dest-prefix') !== '') {
    throw badArguments(
      '`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one',
    );
  }
  const usesTls = ['cert', 'key', 'cacert'].some((name) => flags.text(`dest-${name}`) !== '');
  const scheme = usesTls || !flags.bool('dest-insecure-transport') ? 'https' : 'http';
  const destinationCaller = new Etcd3Caller({
    endpoints: [destination.includes('://') ? destination : `${scheme}://${destination}`],
    ...readTlsOptions(
      io,
      (name) => flags.text(`dest-${name}`),
      () => false,
    ),
  });
  let total = 0;
  const reportTimer = caller.clock.every(reportIntervalMs, () => print(`${total}\n`), {
    background: true,
  });
  try {
    await mirror(context, destinationCaller, (count) => (total += count));
  } finally {
    reportTimer.cancel();
    destinationCaller.close();
  }
  if (!io.signal.aborted) throw new ExitError('error', 'the watch was closed');
}

async function mirror(
  { flags, caller, io }: CommandContext,
  destinationCaller: Etcd3Caller,
  onCopied: (count: number) => void,
): Promise<void> {
  const prefix = flags.text('prefix');
  const sourcePrefix = toByteString(prefix);
  const range = toKeyRange({ prefix: Buffer.from(sourcePrefix, 'latin1') });
  const destinationPrefix = flags.bool('no-dest-prefix')
    ? ''
    : toByteString(flags.text('dest-prefix') || prefix);
  const toDestinationKey = (key: string): string =>
    destinationPrefix + key.slice(sourcePrefix.length);
  const { signal } = io;

  let revision = flags.int('rev') - 1;
  if (revision < 0) {
    revision = 0;
    let { key } = range;
    for (let more = true; more;) {
      const page = await caller.call(
        'range',
        { ...range, key, revision, limit: keysPerPage },
        { signal },
      );
      revision ||= page.header?.revision ?? 0;
      for (const kv of page.kvs) {
        await destinationCaller.call(
          'put',
          { key: toDestinationKey(kv.key), value: kv.value },
          { signal },
        );
        onCopied(1);
        key = `${kv.key}\0`;
      }
      ({ more } = page);
    }
  }

  const watch = { ...range, startRevision: revision + 1 };
  for await (const { events } of watchResponses(caller, watch, signal)) {
    const changes = new Map<number, NonNullable<RequestOf<'txn'>['success']>[number][]>();
    for (const { type, kv } of events) {
      if (kv === undefined) continue;
      const key = toDestinationKey(kv.key);
      const change =
        type === 1 ? { requestDeleteRange: { key } } : { requestPut: { key, value: kv.value } };
      changes.set(kv.modRevision, [...(changes.get(kv.modRevision) ?? []), change]);
    }
    for (const operations of changes.values()) {
      for (let offset = 0; offset < operations.length; offset += txnOperationsMax) {
        const success = operations.slice(offset, offset + txnOperationsMax);
        await destinationCaller.call('txn', { success }, { signal });
        onCopied(success.length);
      }
    }
  }
}
