// Tests that a cluster number stays locked across homes, even while none of the cluster's nodes is
// listening.
import { expect, it, onTestFinished } from 'vitest';
import { claimNumber } from '../../../src/nodes/process/number-claim.js';
import { ProcessProvider } from '../../../src/nodes/process/provider.js';
import { temporaryFolder } from '../../support/folder.js';

const spec = { name: 'one', central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false };

/** Chooses and locks a number as `corral up` would. The same home and name always try the same number first. */
async function choose(
  home: string,
): Promise<{ readonly number: number; readonly end: () => void }> {
  const provider = new ProcessProvider();
  onTestFinished(() => provider.release());
  const { plan } = await provider.choose(home, spec);
  return { number: plan.number, end: () => provider.release() };
}

/** Whether the number is locked, for example because another cluster on this host has just taken it. */
async function isTaken(number: number): Promise<boolean> {
  const claims = await Promise.all([claimNumber(number, 'maker'), claimNumber(number, 'keeper')]);
  for (const claim of claims) claim?.close();
  return claims.includes(undefined);
}

it('two clusters that are made at a time get different numbers', async () => {
  const home = temporaryFolder();

  const [first, second] = await Promise.all([choose(home), choose(home)]);

  expect(first.number).not.toBe(second.number);
});

it('a number is free again when its command has ended, and not while a keeper has it', async () => {
  const home = temporaryFolder();
  const first = await choose(home);
  first.end();
  const again = await choose(home);
  const keeper = await claimNumber(again.number, 'keeper');
  onTestFinished(() => void keeper?.close());
  again.end();

  const other = await choose(home);

  expect(again.number === first.number || (await isTaken(first.number))).toBe(true);
  expect(other.number).not.toBe(first.number);
});

it('on another system than Linux there is a number, too, for those who only look at a plan', async () => {
  const home = temporaryFolder();
  const { number } = await choose(home);
  const { platform } = process;
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }));
  Object.defineProperty(process, 'platform', { value: 'darwin' });

  // Other platforms have no locks, so the same number is chosen again.
  expect((await choose(home)).number).toBe(number);
});
