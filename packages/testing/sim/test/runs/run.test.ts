// Tests what the recording of a run holds.
import { afterEach, expect, it, vi } from 'vitest';
import { StoreChecker } from '../../src/checkers/store-checker.js';
import type { SimOptions } from '../../src/options/options.js';
import { runSeed } from '../../src/runs/run.js';
import { Simulation } from '../../src/simulation/simulation.js';

const change = (base: SimOptions): SimOptions => ({ ...base, faultyMs: 500 });

afterEach(() => {
  vi.restoreAllMocks();
});

it('ends the recording with an event of its own if a final check fails', async () => {
  vi.spyOn(StoreChecker.prototype, 'checkHash').mockThrow(new Error('a final check fails'));

  const { failure, recording } = await runSeed(7, { change, record: {} });

  expect(failure?.message).toContain('a final check fails');
  expect(recording?.events.at(-1)?.notes).toEqual(['the final checks run']);
});

it("records the checker's remarks, but none after a violation", () => {
  const { verdicts, recorder } = new Simulation({ seed: 7, record: {} });

  verdicts.tell('the members change');
  verdicts.expect(false, 'an invariant', () => '');
  verdicts.tell('the members change again');

  expect(recorder?.toTrace('').events).toMatchObject([{ notes: ['the members change'] }]);
});
