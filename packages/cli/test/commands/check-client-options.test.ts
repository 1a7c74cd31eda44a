// Tests the time options of a check, its warnings about ignored options, and the limit of its client.log.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redactor } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { openClientLog } from '../../src/commands/check/client-log.js';
import { listIgnoredOptions } from '../../src/commands/check/ignored-options.js';
import {
  formatServiceOptions,
  readServiceParams,
} from '../../src/commands/check/service-options.js';
import type { CheckFlags } from '../../src/commands/check/target.js';

const flags = { client: './client', clients: '4' };
const params = { seed: 1, timeMs: 1_000, clients: 4, rate: undefined, schedule: undefined };

it('reads --request-timeout, which must not be 0', () => {
  const read = (requestTimeout: string) => readServiceParams(params, { ...flags, requestTimeout });

  expect(read('10s').requestTimeoutMs).toBe(10_000);
  expect(() => read('0')).toThrow('--request-timeout must be longer than 0s');
});

it.for([
  [{ time: '5s', schedule: 'a.json' }, true, ['--time']],
  [{ shrinkTime: '1m' }, false, ['--shrink-time']],
  [{ shrinkTime: '1m', faults: 'none' }, true, ['--shrink-time']],
  [{ shrinkTime: '0' }, false, []],
  [{ shrinkTime: '1m', time: '5s' }, true, []],
] as const)('with %j and canRerun %s, warns of %j', ([options, canRerun, names]) => {
  const warnings = listIgnoredOptions({ ...flags, ...options }, canRerun);

  expect(warnings.map((warning) => warning.split(' ')[0])).toEqual(names);
});

it('keeps the start and the end of a long client.log', () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-log-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const { append } = openClientLog(join(dir, 'client.log'), new Redactor(), 400);

  for (let i = 1; i <= 200; i += 1) append(Buffer.from(`line ${i}\n`));

  const log = readFileSync(join(dir, 'client.log'), 'utf8');
  expect(log).toMatch(/^line 1\n[^[]*\[the middle of the log was omitted][^[]*line 200\n$/);
  expect(log.length).toBeLessThanOrEqual(400);
});

it('masks a secret in client.log that is split between two chunks', () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-log-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const log = openClientLog(join(dir, 'client.log'), new Redactor().addSecret('made-up-1'));

  for (const chunk of ['a\nb made', '-up-1\nc made-', 'up-1']) log.append(Buffer.from(chunk));
  log.flush();

  expect(readFileSync(join(dir, 'client.log'), 'utf8')).toBe('a\nb (not shown)\nc (not shown)');
});

it('replays every probe with its password, and a rate only if the user has set one', () => {
  const params = { seed: 1, timeMs: 1_000, clients: 2, rate: undefined, schedule: undefined };
  const replay = (flags: Partial<CheckFlags>, rate?: number, unit?: string): string => {
    const read = readServiceParams({ ...params, rate }, flags as CheckFlags);
    return [read.probes.length, ...formatServiceOptions(read, unit, flags)].join(' ');
  };
  const probe = ['http://me:pw@web/?a&b', 'http://api/'];

  expect(replay({ probe })).toBe(
    `2 --probe 'http://me:pw@web/?a&b' --probe http://api/ --seed 1 --clients 2`,
  );
  expect(replay({ probe, recoveryTime: '9s' }, 5, 'db')).toMatch(
    / --unit db .* --rate 5 --recovery-time 9000ms$/,
  );
  expect(replay({ client: 'c' })).toBe(
    '0 --client c --workload set --seed 1 --clients 2 --rate 200',
  );
  for (const flags of [{ client: 'c' }, { workload: 'set' }])
    expect(() => replay({ probe, ...flags })).toThrow('cannot be used with --probe');
});
