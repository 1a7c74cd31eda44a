import { readFileSync } from 'node:fs';
import { describe } from 'vitest';
import { expect, test } from '../../src/check/vitest.js';
import { recordHistory } from '../support/record-history.js';
import { getErrorMessage, removeResultsAfterAll } from '../support/test-results.js';

removeResultsAfterAll(import.meta.filename);

describe('expect matchers', () => {
  test('passes a history from a correct store', async () => {
    const history = await recordHistory('healthy');

    expect(history).toBeLinearizable();
    expect(history).toHaveLostNoAcknowledgedWrite();
    expect(history).toHaveWriteGapBelow('10s');
    expect(() => expect(history).not.toBeLinearizable()).toThrow('is not linearizable');
  });

  test('fails a history that has no acknowledged or verified writes', async () => {
    const emptyHistory = { operations: [], marks: [] };
    const { operations, marks } = await recordHistory('healthy');
    const unread = { operations: operations.filter(({ action }) => action.kind !== 'get'), marks };

    for (const assertion of [
      () => expect(emptyHistory).toBeLinearizable(),
      () => expect(emptyHistory).toHaveLostNoAcknowledgedWrite(),
      () => expect(emptyHistory).toHaveWriteGapBelow('1s'),
    ]) {
      expect(getErrorMessage(assertion)).toContain('no write was acknowledged');
    }
    expect(getErrorMessage(() => expect(unread).toHaveLostNoAcknowledgedWrite())).toMatch(
      /\d+ acknowledged writes could not be verified.*; use the history that stop\(\) returns\n/,
    );
  });

  test('includes the report path and the reproduce command in a failure message', async ({
    seed,
  }) => {
    const history = await recordHistory('lose-writes');
    const message = getErrorMessage(() => expect(history).toBeLinearizable());

    const [, reportPath = ''] = /\n {2}report {5}(\S+)\n/.exec(message) ?? [];
    expect(message).toMatch(/^expected a history that is linearizable, but \/corral-check\/\S+: /);
    expect(message).toMatch(
      new RegExp(
        `\\n  reproduce  CORRAL_SEED=${seed} npx vitest run \\S*vitest.gate.test.ts -t '\\^expect`,
      ),
    );
    expect(readFileSync(reportPath, 'utf8')).toContain('Not linearizable');
    expect(getErrorMessage(() => expect(history).toHaveLostNoAcknowledgedWrite())).toMatch(
      /free of lost writes, but .*acknowledged writes? (was|were) lost.*: \/corral-check\/\S+ = v\d+, index/,
    );
    expect(getErrorMessage(() => expect(history).toHaveWriteGapBelow(0))).toMatch(
      /but no write was acknowledged for \d+ ms\n/,
    );
  });
});
