// The `npx nx outages` command. It injects the same outages into two stores and compares what
// their clients observe.
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage } from '@corral/kit';
import { findNewestEtcd } from '@corral/kit/testing';
import { parseChoice, parsePositive } from '../../support/parse-options.js';
import { bootTestCluster } from '../test-cluster.js';
import { straceSkipReason } from './strace.js';
import { compareObservations, formatTable } from './compare.js';
import { isSlowDisk, outageKinds, runOutage } from './outage.js';
import type { Outcome, OutageKind, Observations } from './outage.js';

const storeKinds = ['etcd', 'corral'] as const;
type StoreKind = (typeof storeKinds)[number];

type Options = {
  readonly stores: readonly [StoreKind, StoreKind];
  readonly outages: readonly OutageKind[];
  readonly rounds: number;
  readonly syncDelayMs: number;
  readonly outputFile: string | undefined;
};

const usage = `npx nx outages -- [options]

Injects each kind of fault into the leader of three members, leaves them without a leader for 5 s, or slows down their
disks with strace, and compares what the clients of two stores observed.

  --stores ONE,OTHER   etcd (the newest one on PATH) or corral; default etcd,corral
  --only KIND,...      ${outageKinds.join(', ')}
  --rounds N           run each outage N times (3)
  --sync-delay MS      how long a slow disk delays each sync (3000)
  --write FILE         write the table there, as Markdown

"--stores etcd,etcd" shows how much a store's results vary between runs.
`;

function parseOptions(): Options | 'help' {
  const { values } = parseArgs({
    options: {
      stores: { type: 'string', default: 'etcd,corral' },
      only: { type: 'string', default: outageKinds.join() },
      rounds: { type: 'string', default: '3' },
      'sync-delay': { type: 'string', default: '3000' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return 'help';
  const [firstStore = '', secondStore = ''] = values.stores.split(',');
  return {
    stores: [
      parseChoice('--stores', firstStore, storeKinds),
      parseChoice('--stores', secondStore, storeKinds),
    ],
    outages: values.only.split(',').map((kind) => parseChoice('--only', kind, outageKinds)),
    rounds: parsePositive('--rounds', values.rounds),
    syncDelayMs: parsePositive('--sync-delay', values['sync-delay']),
    outputFile: values.write,
  };
}

async function collectObservations(
  store: StoreKind,
  { outages, rounds, syncDelayMs }: Options,
  hasV2: boolean,
): Promise<Observations> {
  await using cluster = await bootTestCluster({
    workers: 0,
    store,
    enableV3: true,
    failover: 'etcd',
  });
  const observations = new Map<string, Outcome[]>();
  for (const kind of outages) {
    for (let round = 1; round <= rounds; round += 1) {
      process.stderr.write(`${store}: ${kind} ${round}\n`);
      for (const [clientKind, outcomes] of await runOutage(cluster, kind, { hasV2, syncDelayMs })) {
        const label = `${kind}: ${clientKind}`;
        observations.set(label, [...(observations.get(label) ?? []), ...outcomes]);
      }
    }
  }
  return observations;
}

function selectRunnableOutages(outages: readonly OutageKind[]): readonly OutageKind[] {
  const skipReason = outages.some(isSlowDisk) ? straceSkipReason() : undefined;
  if (skipReason === undefined) return outages;
  process.stderr.write(`skipped ${outages.filter(isSlowDisk).join(', ')}: ${skipReason}\n`);
  return outages.filter((kind) => !isSlowDisk(kind));
}

async function main(options: Options): Promise<void> {
  const [firstStore, secondStore] = options.stores;
  const etcd = options.stores.includes('etcd') ? findNewestEtcd(process.env['PATH']) : undefined;
  if (etcd !== undefined) process.env['PATH'] = etcd.path;
  const hasV2 = etcd?.hasV2 ?? true;
  const rows = compareObservations(
    await collectObservations(firstStore, options, hasV2),
    await collectObservations(secondStore, options, hasV2),
  );
  const formatStoreName = (store: StoreKind): string =>
    store === 'etcd' ? `etcd ${etcd?.version ?? ''}` : store;
  const similarCount = rows.filter(({ isSimilar }) => isSimilar).length;
  const text = `${formatTable(rows, [formatStoreName(firstStore), formatStoreName(secondStore)])}\n${similarCount} of ${rows.length} rows are alike.\n`;
  process.stdout.write(text);
  if (options.outputFile !== undefined) writeFileSync(options.outputFile, text);
}

try {
  const options = parseOptions();
  if (options === 'help') process.stdout.write(usage);
  else await main({ ...options, outages: selectRunnableOutages(options.outages) });
} catch (error) {
  process.stderr.write(`${parseArgsErrorMessage(error)}\nSee npx nx outages -- --help\n`);
  process.exitCode = 2;
}
