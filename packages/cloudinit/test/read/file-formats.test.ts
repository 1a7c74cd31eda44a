// Tests that a cloud-config parses the same however it was saved or pasted. Findings must have the
// positions that an editor shows, and there must be a warning if CoreOS would reject the file.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseUserData } from '../../src/check/parse.js';
import type { UserData } from '../../src/check/parse.js';
import { readUserData } from '../../src/read/user-data.js';

const exampleTexts = ['article', 'recipes'].flatMap((name) => {
  const dir = join(import.meta.dirname, '../../../../examples', name);
  return readdirSync(dir).map((file) => readFileSync(join(dir, file), 'utf8'));
});
/**
 * A config with several awkward features: a validator finding, an advice finding, file content that
 * ends in a code fence, and multibyte characters.
 */
const trickyConfig = `#cloud-config
hostnam: grüße
write_files:
  - path: /README.md
    permissions: 0999
    content: |
      日本 𝄞

      \`\`\`
      code
      \`\`\`
users:
  - gecos: nobody
`;

function parse(bytes: Buffer): UserData {
  const { text, notes } = readUserData(bytes);
  return parseUserData(text, { notes });
}

/**
 * Makes parse results comparable across file formats. Subtracts `lineOffset` from the line numbers,
 * and removes the warnings about CoreOS compatibility.
 */
function normalize(data: UserData, lineOffset = 0): unknown {
  if (data.kind !== 'cloud-config') return data;
  const shiftLines = (key: string, value: unknown): unknown => {
    if (value instanceof Map) {
      return [...(value as ReadonlyMap<string, unknown>)].map(([name, entry]) => [
        name,
        key === 'lines' ? shiftLines('line', entry) : entry,
      ]);
    }
    const isLine = /^(?:line|referenceLine)$/.test(key) && typeof value === 'number' && value > 0;
    return isLine ? value - lineOffset : value;
  };
  const advice = data.advice.filter(({ message }) => !message.startsWith('CoreOS '));
  return JSON.parse(JSON.stringify({ ...data, advice }, shiftLines));
}

const examples = [...exampleTexts, trickyConfig].map((text) => ({
  text,
  expected: normalize(parse(Buffer.from(text))),
}));

type FileFormat = {
  readonly name: string;
  readonly encode: (text: string) => string | Buffer;
  readonly lineOffset?: number;
  readonly note?: string;
};

const withLineEnding = (lineEnding: string) => (text: string) => text.replaceAll('\n', lineEnding);
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const headerWarning = 'CoreOS requires #cloud-config';

const formats: readonly FileFormat[] = [
  { name: 'a byte-order mark', encode: (text) => `\uFEFF${text}`, note: 'with a byte-order mark' },
  { name: 'UTF-16', encode: (text) => utf16(`\uFEFF${text}`), note: 'rejects UTF-16' },
  {
    name: 'big-endian UTF-16',
    encode: (text) => utf16(`\uFEFF${text}`).swap16(),
    note: 'rejects UTF-16',
  },
  { name: 'CRLF line endings', encode: withLineEnding('\r\n') },
  { name: 'CR line endings', encode: withLineEnding('\r'), note: 'rejects CR line endings' },
  {
    name: 'mixed line endings',
    // Leave the first of two consecutive newlines alone, because CR followed by LF would be read as
    // a single CRLF.
    encode: (text) =>
      text.replace(/\n(?!\n)/g, (_, offset: number) => ['\n', '\r\n', '\r'][offset % 3] ?? ''),
  },
  { name: 'whitespace after the header', encode: (text) => text.replace('\n', ' \t\u00a0\n') },
  {
    name: 'a leading document marker',
    encode: (text) => `---\n${text}`,
    lineOffset: 1,
    note: `${headerWarning} on the first line, before this document marker`,
  },
  {
    name: 'leading empty lines',
    encode: (text) => `\n  \n${text}`,
    lineOffset: 2,
    note: `${headerWarning} on the first line, before this empty line`,
  },
  {
    name: 'leading comments',
    encode: (text) => `# grün --- \n##\n#\n${text}`,
    lineOffset: 3,
    note: `${headerWarning} on the first line, before this comment`,
  },
  {
    name: 'a code fence',
    encode: (text) => `\`\`\`\n${text}\`\`\`\n\n`,
    lineOffset: 1,
    note: `${headerWarning} on the first line, before this code fence`,
  },
  {
    name: 'a code fence that names a language',
    encode: (text) => `~~~ yaml\n\n---\n${text}~~~`,
    lineOffset: 3,
    note: 'before this code fence',
  },
  {
    name: 'only a closing code fence',
    encode: (text) => `${text}\`\`\`\n`,
    note: 'fails on this Markdown code fence',
  },
  { name: 'gzip', encode: (text) => gzipSync(text) },
];

describe('cloud-config file formats', () => {
  it.each(formats)(
    'parses a file with $name like the plain file',
    ({ encode, lineOffset = 0, note }) => {
      for (const { text, expected } of examples) {
        const parsed = parse(Buffer.from(encode(text)));

        expect(normalize(parsed, lineOffset)).toEqual(expected);
        const advice = parsed.kind === 'cloud-config' ? parsed.advice : [];
        const coreosWarnings = advice.filter(({ message }) => message.startsWith('CoreOS '));
        expect(coreosWarnings.map(({ message }) => message)).toEqual(
          note === undefined ? [] : [expect.stringContaining(note)],
        );
      }
    },
  );

  it('reports correct positions when the whole file is indented', () => {
    const data = parseUserData('  #cloud-config\n  hostnam: a\n  users: []\n');

    expect(data).toMatchObject({
      kind: 'cloud-config',
      findings: [{ line: 2, column: 3 }],
      advice: [{ line: 1, message: `${headerWarning} without indentation` }],
    });
  });

  it('parses random text the same regardless of encoding and line endings', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.constantFrom('a: ', 'b', '\n', ' ', '- ', '"', '|', 'ü', '```', '#'), {
          maxLength: 30,
        }),
        fc.constantFrom(
          ...formats.filter(
            ({ name, lineOffset = 0 }) => !name.includes('fence') && lineOffset === 0,
          ),
        ),
        (tokens, { encode }) => {
          const text = `#cloud-config\n${tokens.join('')}\n`;

          const parsed = parse(Buffer.from(encode(text)));

          expect(normalize(parsed)).toEqual(normalize(parse(Buffer.from(text))));
        },
      ),
    );
  });
});
