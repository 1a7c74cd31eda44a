import { expect, it } from 'vitest';
import { isProblemStatus, startEtcdProbe } from '../../src/machine/service-status.js';
import { ManualClock } from '../../src/testing/manual-clock.js';

function startProbe(prefixFor?: () => string) {
  const clock = new ManualClock();
  const etcd = { isUp: false };
  const reports: string[] = [];
  const request = () => (etcd.isUp ? Promise.resolve() : Promise.reject(new Error('refused')));
  const probe = startEtcdProbe(clock, request, (text) => reports.push(text), prefixFor);
  return { clock, etcd, reports, probe };
}

it('reports a lasting failure once, and clears it after a recovery', async () => {
  const { clock, etcd, reports, probe } = startProbe();

  await clock.advance(10_000);
  etcd.isUp = true;
  await clock.advance(10_000);
  await probe.close();

  expect(reports).toEqual(['cannot use etcd: refused', '']);
  expect(reports.map(isProblemStatus)).toEqual([true, false]);
});

it('does not report a failure that is as short as an election', async () => {
  const { clock, etcd, reports, probe } = startProbe();

  await clock.advance(2_000);
  etcd.isUp = true;
  await clock.advance(10_000);
  await probe.close();

  expect(reports).toEqual([]);
});

it('does not blame etcd for an error that the service describes itself', async () => {
  const { clock, reports, probe } = startProbe(() => 'cannot use the lock: ');

  await clock.advance(10_000);
  await probe.close();

  expect(reports).toEqual(['cannot use the lock: refused']);
});
