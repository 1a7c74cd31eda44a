// The `make-mirror` command. It copies all keys at one revision and then replays every change, with
// the changes of each revision in one transaction.
import { rangeOf } from '../v3/bytes.js';
import { Etcd3Caller } from '../v3/caller.js';
import type { RequestOf } from '../v3/caller.js';
import { watchResponses } from '../v3/watch.js';
import { bytesOf } from '../command-line/bytes.js';
import { tlsOf } from './connect.js';
import { Exit, badArguments } from './exit.js';
import { onlyWord } from './flags.js';
import type { Context } from './context.js';

const pageKeys = 1_000;
/** etcd's default limit for a transaction. A single range delete can produce more changes than this. */
const txnOperations = 128;
const reportMs = 30_000;

export async function runMakeMirror(context: Context): Promise<void> {
  const { words, flags, io, caller, print } = context;
  const destination = onlyWord(words, 'make-mirror takes one destination argument');
  if (flags.bool('no-dest-prefix') && flags.text('dest-prefix') !== '') {
    throw badArguments(
      '`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one',
    );
  }
  const tls = ['cert', 'key', 'cacert'].some((name) => flags.text(`dest-${name}`) !== '');
  const scheme = tls || !flags.bool('dest-insecure-transport') ? 'https' : 'http';
  const target = new Etcd3Caller({
    endpoints: [destination.includes('://') ? destination : `${scheme}://${destination}`],
    ...tlsOf(
      io,
      (name) => flags.text(`dest-${name}`),
      () => false,
    ),
  });
  let total = 0;
  const reports = caller.clock.every(reportMs, () => print(`${total}\n`), { background: true });
  try {
    await mirror(context, target, (count) => (total += count));
  } finally {
    reports.cancel();
    target.close();
  }
  if (!io.signal.aborted) throw new Exit('error', 'the watch was closed');
}

async function mirror(
  { flags, caller, io }: Context,
  target: Etcd3Caller,
  onCopied: (count: number) => void,
): Promise<void> {
  const prefix = flags.text('prefix');
  const before = bytesOf(prefix);
  const range = rangeOf({ prefix: Buffer.from(before, 'latin1') });
  const instead = flags.bool('no-dest-prefix') ? '' : bytesOf(flags.text('dest-prefix') || prefix);
  const renamed = (key: string): string => instead + key.slice(before.length);
  const { signal } = io;

  let revision = flags.int('rev') - 1;
  if (revision < 0) {
    revision = 0;
    let { key } = range;
    for (let more = true; more;) {
      const page = await caller.call(
        'range',
        { ...range, key, revision, limit: pageKeys },
        { signal },
      );
      revision ||= page.header?.revision ?? 0;
      for (const kv of page.kvs) {
        await target.call('put', { key: renamed(kv.key), value: kv.value }, { signal });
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
      const key = renamed(kv.key);
      const change =
        type === 1 ? { requestDeleteRange: { key } } : { requestPut: { key, value: kv.value } };
      changes.set(kv.modRevision, [...(changes.get(kv.modRevision) ?? []), change]);
    }
    for (const all of changes.values()) {
      for (let at = 0; at < all.length; at += txnOperations) {
        const success = all.slice(at, at + txnOperations);
        await target.call('txn', { success }, { signal });
        onCopied(success.length);
      }
    }
  }
}
