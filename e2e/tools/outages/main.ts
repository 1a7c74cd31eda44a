// The `npm run outages` command. It injects the same outages into two stores and compares what
// their clients observe.
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage } from '@corral/kit';
import { findNewestEtcd } from '@corral/kit/testing';
import { oneOf, positive } from '../../support/options.js';
import { World } from '../../support/world.js';
import { compare, tableOf } from './alike.js';
import { outageKinds, playOutage } from './outage.js';
import type { Outcome, OutageKind, Sightings } from './outage.js';

const storeKinds = ['etcd', 'corral'] as const;
type StoreKind = (typeof storeKinds)[number];

type Options = {
  readonly stores: readonly [StoreKind, StoreKind];
  readonly outages: readonly OutageKind[];
  readonly rounds: number;
  readonly write: string | undefined;
};

const usage = `npm run outages -- [options]

Injects each kind of fault into the leader of three members, or leaves them without a leader for 5 s, and compares what
the clients of two stores observed.

  --stores ONE,OTHER   etcd (the newest one on PATH) or corral; default etcd,corral
  --only KIND,...      ${outageKinds.join(', ')}
  --rounds N           run each outage N times (3)
  --write FILE         write the table there, as Markdown

"--stores etcd,etcd" shows how much a store's results vary between runs.
`;

function readOptions(): Options | 'help' {
  const { values } = parseArgs({
    options: {
      stores: { type: 'string', default: 'etcd,corral' },
      only: { type: 'string', default: outageKinds.join() },
      rounds: { type: 'string', default: '3' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return 'help';
  const [one = '', other = ''] = values.stores.split(',');
  return {
    stores: [oneOf('--stores', one, storeKinds), oneOf('--stores', other, storeKinds)],
    outages: values.only.split(',').map((kind) => oneOf('--only', kind, outageKinds)),
    rounds: positive('--rounds', values.rounds),
    write: values.write,
  };
}

async function sightingsOf(
  store: StoreKind,
  { outages, rounds }: Options,
  hasV2: boolean,
): Promise<Sightings> {
  await using world = await World.boot({ workers: 0, store, enableV3: true, failover: 'etcd' });
  const seen = new Map<string, Outcome[]>();
  for (const kind of outages) {
    for (let round = 1; round <= rounds; round += 1) {
      process.stderr.write(`${store}: ${kind} ${round}\n`);
      for (const [what, outcomes] of await playOutage(world.cluster, kind, { hasV2 })) {
        const row = `${kind}: ${what}`;
        seen.set(row, [...(seen.get(row) ?? []), ...outcomes]);
      }
    }
  }
  return seen;
}

async function main(options: Options): Promise<void> {
  const [one, other] = options.stores;
  const etcd = options.stores.includes('etcd') ? findNewestEtcd(process.env['PATH']) : undefined;
  if (etcd !== undefined) process.env['PATH'] = etcd.path;
  const hasV2 = etcd?.hasV2 ?? true;
  const rows = compare(
    await sightingsOf(one, options, hasV2),
    await sightingsOf(other, options, hasV2),
  );
  const nameOf = (store: StoreKind): string =>
    store === 'etcd' ? `etcd ${etcd?.version ?? ''}` : store;
  const alike = rows.filter(({ isAlike }) => isAlike).length;
  const text = `${tableOf(rows, [nameOf(one), nameOf(other)])}\n${alike} of ${rows.length} rows are alike.\n`;
  process.stdout.write(text);
  if (options.write !== undefined) writeFileSync(options.write, text);
}

try {
  const options = readOptions();
  if (options === 'help') process.stdout.write(usage);
  else await main(options);
} catch (error) {
  process.stderr.write(`${parseArgsErrorMessage(error)}\nSee npm run outages -- --help\n`);
  process.exitCode = 2;
}
