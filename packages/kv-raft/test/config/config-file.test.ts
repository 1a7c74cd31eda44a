// Tests that `--config-file` accepts the same YAML as etcd 3.6, and rejects the rest with a reason.
import { describe, expect, it } from 'vitest';
import { readConfig } from '../../src/config/config.js';
import { parseConfigText, readConfigFile } from '../../src/config/config-file.js';
import { etcd } from '../../src/config/flags.js';

const load = (text: string) => readConfigFile(etcd, 'c.yml', parseConfigText(text));
const loadFlagValue = (text: string, flag: string) => load(text).values.get(flag)?.value;

describe('configuration file', () => {
  it.each([
    ['enable-pprof: yes', 'enable-pprof', 'true'],
    ['max-wals: 1\nmax-wals: 2', 'max-wals', '2'],
    ['name: 2020-01-01', 'name', '2020-01-01'],
    ['name: 12:30', 'name', '12:30'],
    ['max-wals: 5.0', 'max-wals', '5'],
    ['name: ""', 'name', undefined],
    ['name: ~', 'name', undefined],
    ['log-outputs: [stdout, /l]', 'log-outputs', 'stdout,/l'],
    ['grpc-keepalive-interval: 10000000000', 'grpc-keepalive-interval', '10000000000ns'],
    ['auto-compaction-retention: "1000"', 'auto-compaction-retention', '1000'],
    ['feature-gates: InitialCorruptCheck=true', 'feature-gates', 'InitialCorruptCheck=true'],
  ])('accepts %j', (text, flag, value) => {
    expect(loadFlagValue(text, flag)).toBe(value);
  });

  it.each([
    ['auto-compaction-retention: 1000', 'auto-compaction-retention must be a string'],
    ['name: yes', 'name must be a string'],
    ['log-outputs: stderr', 'log-outputs must be a list'],
    ['snapshot-count: "5000"', 'snapshot-count must be an integer, without quotes'],
    ['grpc-keepalive-interval: 10s', 'must be a number of nanoseconds'],
    ['enable-pprof: "yes"', 'enable-pprof must be true or false'],
  ])('rejects %j', (text, message) => {
    expect(() => load(text)).toThrow(message);
  });

  it.each(['', '\n', '# name: one\n', '---\n', '---\n# name: one\n...\n'])(
    'keeps all defaults for %j',
    (text) => {
      expect(load(text)).toEqual({ path: 'c.yml', values: new Map(), warnings: [] });
    },
  );

  it.each([
    ['mixed CR and LF line endings', 'max-wals: 1\rname: one\n'],
    ['a second document, which is ignored', 'name: one\n---\nname: two\n'],
  ])('allows %s', (_scenario, text) => {
    expect(loadFlagValue(text, 'name')).toBe('one');
  });

  it('rejects invalid YAML and reports the position', () => {
    expect(() => load('name: one\nlog-outputs: [a\n')).toThrow(/at line \d, column \d/);
  });

  it('suggests names for only the first 100 unknown settings', () => {
    const { warnings } = load(
      Array.from({ length: 101 }, (_, i) => `snapshot-count${i}: 1`).join('\n'),
    );

    expect(warnings).toHaveLength(101);
    expect(warnings.filter((warning) => warning.includes('Did you mean'))).toHaveLength(100);
  });

  it('does not apply cert-file and key-file outside their section', () => {
    const file = load('cert-file: /c\nkey-file: /k\nlisten-client-urls: https://127.0.0.1:1');

    expect(file.warnings).toEqual([
      'c.yml has an unknown setting: cert-file. Did you mean client-transport-security.cert-file?',
      'c.yml has an unknown setting: key-file. Did you mean client-transport-security.key-file?',
    ]);
    expect(readConfig([], {}, etcd, file)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('KeyFile and CertFile are not presented') as string,
    });
  });
});
