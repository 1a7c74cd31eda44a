// Differential tests of the fast YAML parser. For any input that it accepts, it must produce the
// same tree as the library.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseWithYamlLibrary } from '../../src/read/library-tree.js';
import { tryParseSimpleYaml } from '../../src/read/simple-yaml-parser.js';

const examplesDir = join(import.meta.dirname, '../../../../examples');
const files = [join(import.meta.dirname, '../corpus'), examplesDir].flatMap((dir) =>
  readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.yaml'))
    .map((name) => join(dir, name)),
);

/** Asserts that both parsers produce the same tree. Returns false if the fast parser does not support the text. */
function compareWithLibrary(text: string): boolean {
  const tree = tryParseSimpleYaml(text);
  if (tree !== undefined) expect(tree, JSON.stringify(text)).toEqual(parseWithYamlLibrary(text));
  return tree !== undefined;
}

/** Picks one of the choices, which are separated by "·". */
const oneOf = (choices: string): fc.Arbitrary<string> => fc.constantFrom(...choices.split('·'));
const key = fc.oneof(
  { weight: 30, arbitrary: oneOf('a·b-c') },
  oneOf('yes·0644·1.5·a/b·é·null·~·<<·a b·"a"·-a·.a·a '),
);
const value = fc.oneof(
  { weight: 30, arbitrary: oneOf("b·two words·0644·yes·~·-1·--flag·1.5·http://a:1/#b·'it''s'·") },
  {
    weight: 9,
    arbitrary: oneOf(
      '"b: c"  ·""·"b" # c·b # c·b  ·b #·# c·é·a:b·a,b·b]·$b·.b·b\tc·b\u00a0·\u2028b·b\u0085',
    ),
  },
  oneOf('a: b·a:·- b·-·:·,·?·#b·\tb·>·|2·[a]·{a: b}·"a\\nb"·"b" c·&a b·*a·!!str 1·<<·%a·`b·@b·...'),
);
const header = oneOf('|·|·|·|·|-·|+·|  ·| # c·>·|#');
const textLine = oneOf('text·text·  more·# text·- a·a: b··· ·   ·     ·\ttab·text  ·"·---');
const margin = oneOf('  ·  ·  ·  ·    ·    · ·');

/** Generates the lines of a nested YAML map or list that is usually valid. */
function block(depth: number): fc.Arbitrary<readonly string[]> {
  const blockScalar = fc.tuple(header, margin, fc.array(textLine, { maxLength: 4 }));
  const nested = depth === 0 ? [] : [fc.tuple(oneOf('···  ·# c'), margin, block(depth - 1))];
  const multilineValue = fc
    .oneof(blockScalar, ...nested)
    .map(([first, indentation, lines]) => [first, ...lines.map((line) => indentation + line)]);
  const valueLines = fc.oneof(
    value.map((scalar) => [scalar]),
    multilineValue,
  );
  const entry = fc
    .tuple(key, oneOf(': ·: ·: ·: ·: ·: ·: ·:  ·:  ·:'), valueLines)
    .map(([name, colon, [first = '', ...rest]]) => [name + colon + first, ...rest]);
  const itemContent = depth === 0 ? valueLines : fc.oneof(valueLines, block(depth - 1));
  const item = itemContent.map(([first = '', ...rest]) => [
    `- ${first}`,
    ...rest.map((line) => `  ${line}`),
  ]);
  const blankOrComment = oneOf('# c·  # c··   ').map((line) => [line]);
  const repeatWithGaps = (
    element: fc.Arbitrary<readonly string[]>,
  ): fc.Arbitrary<readonly string[]> =>
    fc
      .array(fc.oneof({ weight: 9, arbitrary: element }, blankOrComment), {
        minLength: 1,
        maxLength: 3,
      })
      .map((groups) => groups.flat());
  return fc.oneof(repeatWithGaps(entry), repeatWithGaps(item));
}

const yamlDocument = fc
  .tuple(oneOf('···---\n·--- # c\n· '), block(3), oneOf('\n·\n··\n\n·\n  ·\n...\n·\n---\na: b\n'))
  .map(([start, lines, end]) => start + lines.join('\n') + end);
const mutation = fc.option(fc.tuple(fc.nat(200), fc.nat(2), oneOf('· ·\n·:·-·#·\t·"·  ·|·: ·- ')), {
  freq: 1,
});
const mutatedDocument = fc.tuple(yamlDocument, mutation).map(([original, edit]) => {
  if (edit === null) return original;
  const [offset, length, inserted] = edit;
  return original.slice(0, offset) + inserted + original.slice(offset + length);
});

describe('tryParseSimpleYaml', () => {
  it('produces the same tree as the YAML library', () => {
    const runs = Number(process.env['CORRAL_RUNS'] ?? 3_000);
    let acceptedCount = 0;

    const property = fc.property(mutatedDocument, (input) => {
      if (compareWithLibrary(input)) acceptedCount += 1;
    });
    fc.assert(property, { numRuns: runs });

    expect(acceptedCount).toBeGreaterThan(runs / 10);
  });

  it('supports most of the example cloud-configs', () => {
    const acceptedFiles = files.filter((file) => compareWithLibrary(readFileSync(file, 'utf8')));

    expect(acceptedFiles.length).toBeGreaterThan(files.length / 2);
  });
});
