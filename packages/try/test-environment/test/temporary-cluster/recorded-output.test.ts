import { expect, it } from 'vitest';
import { RecordedOutput, recordTestOutput } from '../../src/temporary-cluster/recorded-output.js';

it('strips colors and overwritten progress text from recorded output', () => {
  const recorded = new RecordedOutput();
  recorded.stdio.stdout.write('\u001b[31mred\u001b[0m\r\n  10 %\r  99 %\r\n\r\nlast');
  recorded.finish();

  expect(recorded.lines.map(({ text }) => text)).toEqual(['red', '  99 %', 'last']);
});

const numberLines = (count: number): string[] => Array.from({ length: count }, (_, i) => `${i}`);

function record(recorded: RecordedOutput, lines: readonly string[]): readonly string[] {
  recorded.stdio.stderr.write(`${lines.join('\n')}\n`);
  return recorded.lines.map(({ text }) => text);
}

it("keeps a logged panic and its stack trace in addition to a test's last 2,000 lines", () => {
  const [panic, later] = ['ERROR Observed a panic', numberLines(2_100)];

  expect(record(recordTestOutput(), ['start', panic, ...later])).toEqual([
    panic,
    ...later.slice(0, 79),
    ...later.slice(100),
  ]);
});

it('limits the lines of logged panics too', () => {
  const lines = numberLines(4_001).map((line) => `Observed a panic: ${line}`);

  expect(record(recordTestOutput(), lines)).toEqual(lines.slice(1));
});

it('keeps only the last lines by default', () => {
  const later = numberLines(40);

  expect(record(new RecordedOutput(), ['Observed a panic', ...later])).toEqual(later);
});
