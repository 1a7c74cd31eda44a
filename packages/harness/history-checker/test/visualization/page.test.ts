import { seededPrng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { checkHistory, renderHistory, type History, type Operation } from '../../src/index.js';
import { makeHistory } from '../support/make-history.js';

const shape = { operations: 300, clients: 5, keys: 1, unknownRate: 0.02 };
const validHistory = makeHistory(seededPrng(5), shape);
const marks = [{ at: 0, until: 1e6, kind: 'fault', text: 'cut <n1>' }] as const;
const invalidHistory: History = { operations: withPhantomRead(validHistory.operations), marks };

describe('renderHistory', () => {
  it('draws the impossible operation, the operations around it, and the faults', () => {
    const page = renderHistory(checkHistory(invalidHistory), invalidHistory);

    expect(page).toContain('Not linearizable: <code>k0</code>');
    expect(page.match(/id="first-error"/g)).toHaveLength(1);
    expect(page).toContain('href="#first-error"');
    expect(page).toContain('✗ violation');
    expect(page).toContain('fault: cut &#60;n1&#62;');
    expect(page.match(/<circle /g)?.length).toBeGreaterThan(5);
    expect(page).toContain('&#34;ghost&#34; (index 9999)');
  });

  it('draws a timeline with one lane per member and non-overlapping event labels', () => {
    const [first, ...others] = validHistory.operations.map((operation, i) => {
      return { ...operation, node: i % 2 === 0 ? 'n1' : 'n2' };
    });
    const unknownOperation = {
      ...(first as Operation),
      returnedAt: undefined,
      outcome: { kind: 'unknown' },
    };
    const history: History = {
      operations: [unknownOperation as Operation, ...others],
      marks: [
        { at: 10, until: 40, kind: 'fault', text: 'kill n1' },
        { at: 11, kind: 'election', text: 'n2 leads, term 3' },
      ],
    };
    const page = renderHistory(checkHistory(history), history);

    expect(page).toMatch(
      />n1<\/text><\/g><path class="answered" d="M[^"]+"\/><path class="unanswered" d="M/,
    );
    expect(page).toMatch(/>n2<\/text><\/g><path class="answered" d="M/);
    expect(page).toMatch(/y="13"[^>]*>kill n1<[^]*y="36"[^>]*>n2 leads, term 3</);
    expect(page).not.toMatch(/NaN|undefined|Infinity/);
  });

  it('uses no scripts or network resources', () => {
    const page = renderHistory(checkHistory(invalidHistory), invalidHistory);

    expect(page).not.toMatch(/<script|https?:|url\(|@import|src=/);
    expect(page).not.toMatch(/NaN|undefined|Infinity/);
  });

  it('renders a summary for linearizable and undecided verdicts', () => {
    const undecided = checkHistory(validHistory, { stepsMax: 0 });

    expect(renderHistory(checkHistory(validHistory), validHistory)).toContain('All 300 operations');
    expect(renderHistory(undecided, validHistory)).toContain('The result is undecided');
  });
});

function withPhantomRead(operations: readonly Operation[]): readonly Operation[] {
  const read = operations.filter(({ action }) => action.kind === 'get')[80];
  const node = { value: 'ghost', modifiedIndex: 9_999, createdIndex: 9_999 };
  return operations.map((operation) =>
    operation === read
      ? { ...operation, outcome: { kind: 'ok', node, previous: undefined } }
      : operation,
  );
}
