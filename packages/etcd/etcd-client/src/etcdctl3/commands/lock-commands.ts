// The `lock` and `elect` commands. Each contender creates a key with a lease under a common prefix,
// and the oldest key wins. Other etcd clients use the same protocol.
import { encodeRawText } from '@corral/kit';
import { endOfPrefix } from '../../v3/bytes.js';
import { Lease } from '../../v3/lease.js';
import { enqueueAndWait } from '../../v3/lock.js';
import { waitForChange } from '../../v3/watch.js';
import { toByteString, fromByteString } from '../../command-line/bytes.js';
import { ExitError, badArguments } from '../cli/exit-error.js';
import type { CommandContext } from '../cli/context.js';
import { rangeRenderers } from './key-commands.js';
import { formatExitStatus, formatExecError } from '../go-format/program-exit.js';

const killedExitCode = 255;

export async function runLock(context: CommandContext): Promise<void> {
  const { args, flags, io } = context;
  const [name, ...program] = args;
  if (name === undefined) {
    throw badArguments('lock takes a lock name argument and an optional command to execute');
  }
  const request = { name, ttlSeconds: flags.int('ttl') };
  await withLock(context, request, async ({ key, createRevision }, lease) => {
    if (program.length === 0) return holdUntilSignal(context, key, lease, 'session expired');
    const variables = {
      ETCD_LOCK_KEY: fromByteString(key),
      ETCD_LOCK_REV: String(createRevision),
    };
    const code = await io.runProgram(program, { variables }).catch((error: unknown) => {
      throw new ExitError('error', formatExecError(program[0] ?? '', error));
    });
    if (code !== 0) throw new ExitError(code > 0 ? code : killedExitCode, formatExitStatus(code));
  });
}

export async function runElect(context: CommandContext): Promise<void> {
  const { args, flags } = context;
  const [name, proposal] = args;
  if (name === undefined || args.length > 2) {
    throw badArguments('elect takes one election name argument and an optional proposal argument');
  }
  const isListener = flags.bool('listen');
  if (proposal === undefined) {
    if (!isListener) throw badArguments('no proposal argument but -l not set');
    return observeElection(context, name);
  }
  if (isListener) throw badArguments('proposal given but -l is set');
  await withLock(context, { name, value: proposal, ttlSeconds: 60 }, ({ key }, lease) => {
    return holdUntilSignal(context, key, lease, 'elect: session expired');
  });
}

/** Acquires the lock `name`, runs `use`, and then releases the lock by revoking its lease. */
async function withLock(
  { caller, io }: CommandContext,
  request: { readonly name: string; readonly value?: string; readonly ttlSeconds: number },
  use: (queueEntry: Awaited<ReturnType<typeof enqueueAndWait>>, lease: Lease) => Promise<void>,
): Promise<void> {
  const lease = await Lease.grant(caller, request.ttlSeconds, io.signal);
  try {
    const waitSignal = AbortSignal.any([io.signal, lease.lost]);
    const { name, value = '' } = request;
    const entry = { name: encodeRawText(name), value: encodeRawText(value), lease };
    const queueEntry = await enqueueAndWait(caller, entry, waitSignal);
    waitSignal.throwIfAborted();
    await use(queueEntry, lease);
  } finally {
    // If the revoke fails, the lease expires on its own.
    await lease.revoke().catch(() => undefined);
  }
}

async function holdUntilSignal(
  { caller, io, callOptions, show, ...context }: CommandContext,
  key: string,
  lease: Lease,
  leaseLostMessage: string,
): Promise<void> {
  show(rangeRenderers(await caller.call('range', { key }, callOptions), { ...context, show }));
  const stopSignal = AbortSignal.any([io.signal, lease.lost]);
  await new Promise<void>((resolve) => {
    if (stopSignal.aborted) resolve();
    else stopSignal.addEventListener('abort', () => resolve(), { once: true });
  });
  if (!io.signal.aborted) throw new ExitError('error', leaseLostMessage);
}

/** Prints the leader, which is the first key in the queue, whenever the leader or its value changes. */
async function observeElection(context: CommandContext, name: string): Promise<void> {
  const { caller, io, callOptions, show } = context;
  const prefix = `${toByteString(name)}/`;
  const range = { key: prefix, rangeEnd: endOfPrefix(prefix) };
  const oldestKeyRequest = { ...range, sortTarget: 2, sortOrder: 1, limit: 1 };
  let printedRevision = 0;
  try {
    for (;;) {
      const response = await caller.call('range', oldestKeyRequest, callOptions);
      const revision = response.kvs[0]?.modRevision ?? 0;
      if (revision !== 0 && revision !== printedRevision) show(rangeRenderers(response, context));
      printedRevision = revision;
      const startRevision = (response.header?.revision ?? 0) + 1;
      await waitForChange(caller, { ...range, startRevision }, io.signal);
    }
  } catch (error) {
    if (!io.signal.aborted) throw error;
  }
}
