// Shifts one member's wall clock with libfaketime. The monotonic clock is not affected.
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RuntimeKind } from '@corral/cluster';
import { poll, systemClock } from '@corral/kit';
import type { ScenarioContext } from '../harness/context.js';

const faketimeLibrary = findFaketimeLibrary();
const hourMs = 3_600_000;
const clockFile = '/var/lib/wall-clock';

export function faketimeSkipReason(runtime: RuntimeKind): string | undefined {
  if (runtime === 'docker') return 'the node image has no libfaketime';
  return faketimeLibrary === undefined
    ? "libfaketime is not installed (Debian's package faketime)"
    : undefined;
}

const faketimeEnv = [
  `LD_PRELOAD=${faketimeLibrary ?? ''}`,
  `FAKETIME_TIMESTAMP_FILE=${clockFile}`,
  'FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1',
];

/**
 * The lines that etcd2.service needs for `shiftWallClock`. Wrapping etcd2 in `env` makes it start
 * inside the node. Otherwise it would run directly on the host, without the unit's LD_PRELOAD.
 */
export const faketimeServiceLines: readonly string[] = [
  'ExecStart=',
  `ExecStart=/usr/bin/env ${faketimeEnv.join(' ')} /usr/bin/etcd2`,
];

/** Shifts a member's wall clock, and waits until the Date header of its responses shows the offset. */
export async function shiftWallClock(
  context: ScenarioContext,
  node: string,
  offsetHours: number,
): Promise<void> {
  const { root, clientUrls } = await context.cluster.resolve(node);
  writeFileSync(join(root ?? '', clockFile), `${offsetHours < 0 ? '' : '+'}${offsetHours}h\n`);
  await poll(
    async () => {
      const { headers } = await fetch(`${clientUrls[0] ?? ''}/version`);
      const aheadMs = Date.parse(headers.get('date') ?? '') - systemClock.wallTime();
      return Math.abs(aheadMs - offsetHours * hourMs) < 5_000 ? true : undefined;
    },
    {
      clock: systemClock,
      what: `the clock of ${node} to be ${offsetHours} h off`,
      timeoutMs: 5_000,
    },
  );
  if (offsetHours !== 0) context.recordFault(`wall clock ${offsetHours} h off`);
}

function findFaketimeLibrary(): string | undefined {
  const libRoot = '/usr/lib';
  const libDirs = existsSync(libRoot) ? readdirSync(libRoot) : [];
  return libDirs
    .map((dir) => join(libRoot, dir, 'faketime/libfaketimeMT.so.1'))
    .find((path) => existsSync(path));
}
