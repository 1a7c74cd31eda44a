import { expect, it } from 'vitest';
import { RecordedOutput } from '../../src/temporary-cluster/recorded-output.js';

it('strips colors and overwritten progress text from recorded output', () => {
  const recorded = new RecordedOutput();
  recorded.stdio.stdout.write('\u001b[31mred\u001b[0m\r\n  10 %\r  99 %\r\n\r\nlast');
  recorded.finish();

  expect(recorded.lines.map(({ text }) => text)).toEqual(['red', '  99 %', 'last']);
});
