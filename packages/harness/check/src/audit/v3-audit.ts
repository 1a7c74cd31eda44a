// Assembles the audited clients of the v3 API.
import { longTimeoutMs } from './context.js';
import type { ApiAudit, AuditOptions } from './context.js';
import { createBulkWriter, createLeaseBurster } from './v3-bulk.js';
import { V3Context } from './v3-context.js';
import {
  createCompactor,
  createImpatientV3Client,
  createV3Reader,
  createV3Writer,
} from './v3-keys.js';
import { createLeaseHolders } from './v3-leases.js';
import { createV3Watcher } from './v3-watches.js';

export function createV3Audit(options: AuditOptions, signal: AbortSignal): ApiAudit {
  const context = new V3Context(options, signal);
  const { retainedRevisions, directory, members, settings, isRealEtcd } = options;
  const worksInBulk = settings.bulkKeysMax > 0 && !isRealEtcd;
  return {
    context,
    clients: [
      createV3Writer(context),
      createV3Writer(context),
      createImpatientV3Client(context),
      ...context.nodes.map((node) => createV3Reader(context, node)),
      ...createLeaseHolders(context, 2),
      ...(retainedRevisions === undefined ? [] : [createCompactor(context, retainedRevisions)]),
      ...(worksInBulk ? [createBulkWriter(context), createLeaseBurster(context)] : []),
      // Every node has watches when a fault hits it. The last client takes its watches to other nodes.
      ...context.nodes.map((node) => createV3Watcher(context, [node])),
      createV3Watcher(context, context.nodes),
    ],
    async start(prng) {
      using route = context.connect(prng, members);
      await route.retry((connection) => context.restartLedger(connection));
    },
    async writeFinalKey(prng) {
      using route = context.connect(prng, members);
      await route.retry(async (connection) => {
        const requestPut = { key: `${directory}/end`, value: context.createValue(prng) };
        const txn = { success: [{ requestPut }] };
        context.finalRevision = (await context.transact(connection, txn, longTimeoutMs)).revision;
      });
    },
  };
}
