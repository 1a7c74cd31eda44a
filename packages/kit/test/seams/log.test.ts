// Tests that every log line is one JSON object, whatever is logged.
import { expect, it } from 'vitest';
import { jsonLogger, pathForLog, silentLogger } from '../../src/seams/log.js';
import type { LogLevel } from '../../src/seams/log.js';
import { ManualClock } from '../../src/testing/manual-clock.js';
import { RecordingLog } from '../../src/testing/recording-log.js';

function createLogger(enabled?: (level: LogLevel) => boolean): {
  readonly log: ReturnType<typeof jsonLogger>;
  readonly lines: string[];
} {
  const lines: string[] = [];
  const clock = new ManualClock({ wallTime: 0 });
  const write = (line: string): void => void lines.push(line);
  const log = jsonLogger({ clock, write, ...(enabled === undefined ? {} : { enabled }) });
  return { log, lines };
}

it('writes the time, level, message and fields as one line', () => {
  const { log, lines } = createLogger();

  log.info('became leader', { term: 3, id: 18_446_744_073_709_551_615n });

  expect(lines).toEqual([
    '{"time":"1970-01-01T00:00:00.000Z","level":"info","msg":"became leader","term":3,' +
      '"id":"18446744073709551615"}\n',
  ]);
});

it('omits debug lines by default, and allows enabling them at run time', () => {
  let debug = false;
  const { log: defaultLog, lines: defaultLines } = createLogger();
  const { log, lines } = createLogger((level) => level !== 'debug' || debug);

  defaultLog.debug('a');
  log.debug('b');
  debug = true;
  log.debug('c');

  expect(defaultLines).toEqual([]);
  expect(lines.map((line) => (JSON.parse(line) as { msg: string }).msg)).toEqual(['c']);
});

it('does not let fields forge a line, a level or a terminal escape sequence', () => {
  const { log, lines } = createLogger();
  const malicious = 'a\n{"level":"error"}\u001b[2J\u009b2J\u2028b\u007f';

  log.warn('key', { key: malicious, level: 'info', msg: 'other', time: 'never' });

  expect(lines).toHaveLength(1);
  expect(lines[0]!.match(/[^\x20-\x7e]/g)).toEqual(['\n']);
  expect(JSON.parse(lines[0]!)).toEqual({
    time: '1970-01-01T00:00:00.000Z',
    level: 'warn',
    msg: 'key',
    key: malicious,
  });
});

it('reports unprintable fields instead of throwing', () => {
  const { log, lines } = createLogger();
  const circular: Record<string, unknown> = {};
  circular['self'] = circular;

  log.error('it broke', { circle: circular });

  expect(JSON.parse(lines[0]!)).toMatchObject({ level: 'error', msg: 'it broke' });
  expect(lines[0]).toContain('unprintable');
});

it('merges the fields of child loggers, and logs errors by their message', () => {
  const { log, lines } = createLogger();

  const child = log.child({ node: 'n1', peer: 'a' }).child({ peer: 'b' });
  child.error('lost', { error: new AggregateError([new Error('x'), new Error('y')]) });

  expect(JSON.parse(lines[0]!)).toMatchObject({ node: 'n1', peer: 'b', error: 'x, y' });
});

it('returns the same silent logger from child()', () => {
  const child = silentLogger.child({ a: 1 });

  expect(() => child.error('x', { a: 1n })).not.toThrow();
  expect(child).toBe(silentLogger);
});

it('records lines of all levels in RecordingLog, including those of its children', () => {
  const log = new RecordingLog();

  log.debug('one');
  log.child({ node: 'n1' }).warn('two', { term: 2 });
  log.info('three');
  log.error('four');

  expect(log.lines).toEqual([
    { level: 'debug', message: 'one', fields: {} },
    { level: 'warn', message: 'two', fields: { node: 'n1', term: 2 } },
    { level: 'info', message: 'three', fields: {} },
    { level: 'error', message: 'four', fields: {} },
  ]);
});

it.each([
  ['/v2/keys/a?value=secret', '/v2/keys/a'],
  ['http://user:secret@host/v2/keys/a?value=secret', '/v2/keys/a'],
  ['/', '/'],
  [undefined, ''],
])('logs only the path of the request target %j', (target, path) => {
  expect(pathForLog(target)).toBe(path);
});
