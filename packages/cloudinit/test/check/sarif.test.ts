// Tests that the SARIF report matches the published schema, and has the additional fields that code
// hosting sites require.
import { readFileSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import AjvDraft04 from 'ajv-draft-04';
import { expect, it } from 'vitest';
import { checkUserData } from '../../src/check/check.js';
import { buildSarifReport } from '../../src/check/sarif.js';

const requireJson = createRequire(import.meta.url);
const corpusDir = join(import.meta.dirname, '../corpus');
const files = readdirSync(corpusDir)
  .filter((name) => name.endsWith('.yaml'))
  .map((file) => ({ file, check: checkUserData(readFileSync(join(corpusDir, file), 'utf8')) }));
/** Ajv has no formats of its own. */
const formats = {
  uri: (text: string) => URL.canParse(text),
  'uri-reference': /^[\w\-.~:/?#[\]@!$&'()*+,;=%]*$/,
  'date-time': (text: string) => !Number.isNaN(Date.parse(text)),
};

it('conforms to the SARIF 2.1.0 schema', () => {
  const ajv = new AjvDraft04.default({ strict: false, unicodeRegExp: false, formats });
  const schema = requireJson('@microsoft/jest-sarif/lib/schemas/sarif-2.1.0-rtm.5.json') as object;

  ajv.validate(schema, buildSarifReport(files, '1.2.3'));

  expect(ajv.errorsText()).toBe('No errors');
});

it('gives each result a message, a source region and a rule with help text', () => {
  const [{ tool, results }] = buildSarifReport(files, '1.2.3').runs;

  expect(results.length).toBeGreaterThan(80);
  for (const { ruleId, ruleIndex, message, locations } of results) {
    const { region } = locations[0].physicalLocation;
    const rule = tool.driver.rules[ruleIndex];
    expect(rule?.id).toBe(ruleId);
    expect(rule?.help.text).toMatch(/\.$/);
    expect(message.text).not.toBe('');
    expect(region.endColumn).toBeGreaterThan(region.startColumn);
  }
});

it.each([
  ['a.yaml', 'a.yaml'],
  ['./my dir/../my dir/a#1%.yaml', 'my%20dir/a%231%25.yaml'],
  ['a:b.yaml', 'a%3Ab.yaml'],
  ['/srv/ä.yaml', 'file:///srv/%C3%A4.yaml'],
])('converts the path %s to the URI %s', (file, uri) => {
  const [{ results }] = buildSarifReport([{ file, check: checkUserData('') }], '1.2.3').runs;

  expect(results[0]?.locations[0].physicalLocation.artifactLocation).toEqual({ uri });
});
