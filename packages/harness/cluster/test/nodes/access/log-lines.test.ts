import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { mergeByTime, parseLogTime } from '../../../src/nodes/access/log-lines.js';
import { LogTail } from '../../../src/nodes/process/log-tail.js';
import { createTempDir } from '../../support/temp-dir.js';

const tempLogPath = (): string => join(createTempDir(), 'a.log');
const jsonLine = (second: number, msg: string): string =>
  `{"time":"2026-01-01T00:00:0${second}.000Z","msg":"${msg}"}`;

it('parses the timestamps of etcd log lines and converts them to UTC', () => {
  const texts = [
    '{"level":"info","ts":"2026-01-01T01:00:01.000+0100","msg":"a"}',
    '{"level":"warn","ts":1767225601.0000001,"msg":"b"}',
    '2026-01-01 00:00:01.000001 I | pkg/flags: c',
    '{"level":"info","msg":"d"}',
  ];

  const time = '2026-01-01T00:00:01.000Z';
  expect(texts.map(parseLogTime)).toEqual([time, time, time, undefined]);
});

it('merges logs by time, keeping a line without a timestamp after its predecessor', async () => {
  const [firstLog, secondLog] = [tempLogPath(), tempLogPath()];
  writeFileSync(firstLog, `${jsonLine(1, 'a')}\n  stack of a\n${jsonLine(4, 'd')}\n`);
  writeFileSync(secondLog, `banner\n${jsonLine(2, 'b')}\n${jsonLine(3, 'c')}\n`);

  const logs = await Promise.all([
    new LogTail('n1', firstLog).more(),
    new LogTail('n2', secondLog).more(),
  ]);

  expect(mergeByTime(logs).map(({ node, text }) => `${node} ${text}`)).toEqual([
    'n2 banner',
    `n1 ${jsonLine(1, 'a')}`,
    'n1   stack of a',
    `n2 ${jsonLine(2, 'b')}`,
    `n2 ${jsonLine(3, 'c')}`,
    `n1 ${jsonLine(4, 'd')}`,
  ]);
});
