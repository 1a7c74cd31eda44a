// Fuzz and stress tests. No input may crash or hang the parser, and every finding must have a valid
// position.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseUserData } from '../src/check/parse.js';
import type { UserData } from '../src/check/parse.js';
import { CloudinitError } from '../src/read/errors.js';
import { planCloudConfig } from '../src/apply/plan.js';
import { splitLinesCached } from '../src/read/text-lines.js';
import { userDataText } from '../src/read/user-data.js';
import { parseBody } from './support/cloud-config.js';

const examples = ['central', 'worker', 'core-01'].map((name) =>
  readFileSync(join(import.meta.dirname, `../../../examples/article/${name}.yaml`), 'utf8'),
);

/**
 * Parses and plans `text`. Asserts that each finding lies within the text, and that planning throws
 * nothing but a CloudinitError.
 */
function expectHandled(text: string): UserData {
  const data = parseUserData(text);
  const lineCount = splitLinesCached(text).length;
  const advice = data.kind === 'cloud-config' ? data.advice : [];
  for (const { line, column, referenceLine, message } of [...data.findings, ...advice]) {
    const context = `${line}:${column} ${message} in ${JSON.stringify(text)}`;
    expect(line >= 1 && line <= lineCount && column >= 1, context).toBe(true);
    expect(referenceLine >= 0 && referenceLine <= lineCount, context).toBe(true);
    expect(message).not.toBe('');
  }
  if (data.kind === 'error') expect(data.findings.length).toBeGreaterThan(0);
  if (data.kind !== 'cloud-config') return data;
  try {
    planCloudConfig(data.config, { privateIpv4: '10.0.0.1' });
  } catch (error) {
    expect(error).toBeInstanceOf(CloudinitError);
  }
  return data;
}

const manySpaces = ' '.repeat(200_000);
const configWithUnit = (text: string): string =>
  `write_files: [{path: /a}]\ncoreos: {units: [{name: a.service, content: ${JSON.stringify(`[Service]\n${text}`)}}]}`;

describe('hostile user-data', () => {
  it('handles random bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), fc.boolean(), (bytes, hasHeader) => {
        const text = Buffer.from(bytes).toString('utf8');
        expectHandled(hasHeader ? `#cloud-config\n${text}` : text);
      }),
      { numRuns: 500 },
    );
  });

  it('handles random YAML tokens', async () => {
    const token = fc.constantFrom(
      ...'- : ? [ ] { } , # & * ! | > \' " % @ ` ~ << \n \t a b 1 0644 y no &a *a !!binary !!int --- ...'.split(
        ' ',
      ),
      ' ',
      '\n  ',
      'coreos:',
      'write_files:',
      'units:',
    );
    await fc.assert(
      fc.property(fc.array(token, { maxLength: 40 }), (tokens) => {
        expectHandled(`#cloud-config\n${tokens.join('')}`);
      }),
      { numRuns: 2_000 },
    );
  });

  it('handles mutations of the example configs', async () => {
    const mutation = fc.record({
      offset: fc.nat(),
      deleteCount: fc.nat(12),
      text: fc.oneof(
        fc.string({ maxLength: 6 }),
        fc.constantFrom('\n', ' ', '\t', ':', '- ', '[', '{', '"', '&a ', '*a', '<<: '),
      ),
    });
    await fc.assert(
      fc.property(
        fc.constantFrom(...examples),
        fc.array(mutation, { minLength: 1, maxLength: 5 }),
        (example, mutations) => {
          let text = example;
          for (const { offset, deleteCount, text: inserted } of mutations) {
            const start = offset % (text.length + 1);
            text = text.slice(0, start) + inserted + text.slice(start + deleteCount);
          }
          expectHandled(text);
        },
      ),
      { numRuns: 1_000 },
    );
  });

  it.each([
    ['unclosed flow lists', `a: ${'['.repeat(20_000)}`, '2:104 nested deeper than 100 levels'],
    ['nested block lists', `a:\n  ${'- '.repeat(20_000)}`, '3:203 nested deeper than 100 levels'],
    ['nested flow maps', '{a: '.repeat(5_000), '2:405 nested deeper than 100 levels'],
    [
      'nested maps after a two-line scalar',
      `${'{'.repeat(70)}: y{g\n0,${'{'.repeat(60)}`,
      '3:34 nested deeper than 100 levels',
    ],
    [
      'a billion laughs',
      `a0: &a0 [x, x]\n${Array.from(
        { length: 40 },
        (_, i) => `a${i + 1}: &a${i + 1} [*a${i}, *a${i}, *a${i}, *a${i}]\n`,
      ).join('')}`,
      '3:15 more than 100 aliases',
    ],
    ['oversized input', `# ${'x'.repeat(1024 * 1024)}`, '2:1048563 larger than 1 MiB'],
    [
      'too many values',
      `a: [${'x,'.repeat(110_000)}]`,
      '2:199999 more than 100000 keys and values',
    ],
  ])('reports the exceeded limit and its position for %s', (_, body, expected) => {
    const data = expectHandled(`#cloud-config\n${body}`);

    expect(
      data.findings.map((finding) => `${finding.line}:${finding.column} ${finding.message}`),
    ).toEqual([expected]);
    expect(data).toMatchObject({ kind: 'error', findings: [{ rule: 'limit' }] });
  });

  it.each([
    ['thousands of unknown keys', Array.from({ length: 20_000 }, (_, i) => `k${i}: 1`).join('\n')],
    ['a key repeated thousands of times', 'users: [{name: a}]\n'.repeat(10_000)],
    [
      'a value that could cause regex backtracking',
      `coreos: {locksmith: {window-length: ${'a'.repeat(50_000)}!}}`,
    ],
    [
      'a value with many spaces before its last letter',
      `coreos: {update: {reboot-strategy: "a${manySpaces}b"}}`,
    ],
    [
      'a member URL with many spaces',
      `coreos: {etcd2: {initial-cluster: "a=http://b${manySpaces}c"}}`,
    ],
    ['many empty lines with CR line endings', `${'\r'.repeat(200_000)}hostname: a`],
    ['a unit with many empty lines', configWithUnit(`${'\n'.repeat(200_000)}x=1`)],
    [
      'a unit with many continuation lines',
      configWithUnit(`ExecStart=/a${'\\\n'.repeat(150_000)}`),
    ],
    ['a long key', `${'x'.repeat(1_000)}: 1\n${'coreos'.repeat(150)}: 2`],
  ])('parses %s without hanging', (_name, body) => {
    const data = parseUserData(`#cloud-config\n${body}\n`);

    expect(data.kind).toBe('cloud-config');
  });

  it.each([
    ['a long line of spaces', `a: |\n${' '.repeat(500_000)}`],
    ['a long line of tildes', '~'.repeat(500_000)],
    ['a key with many spaces', `a: b\n a${manySpaces}x: c`],
  ])('handles %s without hanging', (_, text) => {
    expectHandled(`#cloud-config\n${text}`);
    expectHandled(text);
  });

  it('rejects a gzip bomb', () => {
    const bomb = gzipSync(Buffer.alloc(2 * 1024 * 1024));

    expect(() => userDataText(bomb)).toThrow(
      expect.objectContaining({
        code: 'E_USER_DATA',
        message: expect.stringContaining('it unpacks to more than 1 MiB') as string,
      }),
    );
  });

  it('rejects a compressed file once all files together exceed the size limit', () => {
    const gzipped = gzipSync(Buffer.alloc(40 * 1024 * 1024)).toString('base64');
    const fileEntry = (name: string, content: string): string =>
      `  - {path: /${name}, encoding: gzip+base64, content: ${content}}\n`;
    const body = `write_files:\n${fileEntry('a', `&a ${gzipped}`)}${fileEntry('b', '*a')}`;
    const failures: string[] = [];
    const onFailure = ({ message }: Error): unknown => failures.push(message);

    const { config, findings } = parseBody(body);
    const steps = planCloudConfig(config, {}, { onFailure });

    const reason = 'the files unpack to more than 64 MiB';
    expect(findings).toMatchObject([{ line: 4, hint: reason }]);
    expect(steps.filter(({ kind }) => kind === 'file')).toMatchObject([{ path: '/a' }]);
    expect(failures).toEqual([`Unable to decode /b (${reason})`]);
  });
});
