import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseUnitText, unitFile } from '../../src/model/unit-text.js';

const normalize = (text: string): string => unitFile(parseUnitText(text)).text;

describe('unitFile', () => {
  it.each([
    ['[Service]\nExecStart=/bin/true\n', '86943ac9f3754cb90f8dd38bf6da7b0cad074592'],
    [
      '[Service]\nExecStartPre=/bin/sleep 5\nExecStart=/bin/sleep 1000\n',
      'fa32ef058b9edcf82e78e9e5db59157bc3c82061',
    ],
    [
      '[Service]\nExecStart=/bin/sleep 1001\n\n[X-Fleet]\nGlobal=true\n' +
        'MachineMetadata=region=r1\nMachineMetadata=region=r2\n',
      'f15d7cfdbb0354b22c736a5f23d3564e28d7877d',
    ],
    [
      '[Unit]\nDescription=Worker %i\n\n[Service]\nExecStart=/bin/sleep 1000\n\n[X-Fleet]\n' +
        'Conflicts=w@*.service\n',
      'ea25434a4809770dd0d58e6c7d0a1ca5e8559727',
    ],
  ])('hashes normalized text as fleet does: %j', (text, hash) => {
    expect(unitFile(parseUnitText(text))).toMatchObject({ text, hash });
  });

  it('merges repeated sections, and drops comments and extra whitespace', () => {
    const text = [
      'text before the first section',
      '# comment that goes on \\',
      '[NotASection]',
      ' [Unit] ',
      'Description = A  b ',
      '; comment',
      '[Service]',
      'Environment=',
      '',
      '[Unit]',
      'After=c.service',
    ].join('\r\n');

    expect(normalize(text)).toBe(
      '[Unit]\nDescription=A  b\nAfter=c.service\n\n[Service]\nEnvironment=\n',
    );
  });

  it('keeps continued lines verbatim', () => {
    const text =
      '[Service]\nExecStart=/bin/sh -c "\\\n    # no comment here; \\\n  b"\nType=simple\n';

    expect(normalize(text)).toBe(text);
  });

  it('ends a continued value at a blank line', () => {
    const text = '[Service]\nExecStart=/bin/a \\\n\nType=simple\n';

    expect(parseUnitText(text).map(({ value }) => value)).toEqual(['/bin/a \\\n', 'simple']);
    expect(normalize(text)).toBe(text);
  });

  it('leaves normalized text unchanged', async () => {
    const fragment = fc.constantFrom(
      '[A]',
      '[B]\n',
      'x=',
      'y',
      '=',
      '\\',
      '\\\n',
      '\n',
      ' ',
      '#',
      ';',
      '\r\n',
      'z= 1\n',
    );
    await fc.assert(
      fc.property(fc.array(fragment, { maxLength: 30 }), (fragments) => {
        let normalized: string;
        try {
          normalized = normalize(fragments.join(''));
        } catch {
          return;
        }
        // Validation rejects a value that ends in a bare backslash, because it would swallow the
        // next line.
        const options = parseUnitText(fragments.join(''));
        fc.pre(options.every(({ value }) => !value.endsWith('\\')));
        expect(normalize(normalized)).toBe(normalized);
      }),
    );
  });
});

describe('parseUnitText', () => {
  it.each([
    ['[Service] x\n', 1, 'found garbage after section name [Service]: "x"'],
    ['[Service\nA=b]\n', 1, 'unable to find end of section'],
    ['[Service]\n\nExecStart\n', 3, 'unexpected newline encountered while parsing option name'],
    [`[Service]\nA=${'b'.repeat(2046)}\n`, 2, 'line too long (max 2048 bytes)'],
  ])('rejects %j', (text, line, message) => {
    expect(() => parseUnitText(text)).toThrow(
      expect.objectContaining({
        code: 'E_UNIT_TEXT',
        message: expect.stringContaining(message) as string,
        details: { line },
      }) as Error,
    );
  });

  it('accepts the longest line that fleet accepts', () => {
    expect(parseUnitText(`[Service]\nA=${'b'.repeat(2045)}\n`)).toHaveLength(1);
  });

  it('returns no options for a text without a section', () => {
    expect(parseUnitText('ExecStart=/bin/true\n')).toEqual([]);
  });
});
