// Sorts the notes and gaps of a run, so that a test can assert on one kind.
import { describeGaps } from '../../src/report/facts.js';
import type { Note } from '../../src/report/facts.js';
import type { FaultRun } from '../../src/service/run-faults.js';

export function withSortedNotes<Run extends FaultRun>(run: Run) {
  const list = (kind: Note['kind']): readonly string[] =>
    run.notes
      .filter((note) => note.kind === kind)
      .flatMap((note) => ('text' in note ? note.text : 'names' in note ? note.names : []));
  return {
    ...run,
    unexpectedExits: list('unexpected-exit'),
    manualRecoveries: list('manual-recovery'),
    untouchedServices: list('untouched'),
    silentNodes: list('silent'),
    notCovered: describeGaps(run.gaps),
    clues: list('clue'),
    unproven: run.gaps.flatMap(({ kind, reason }) => (kind === 'unproven' ? reason : [])),
  };
}
