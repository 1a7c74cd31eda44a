// Tests YAML syntax errors. Each finding has a position and a hint for the file's author. In
// coreos-cloudinit's report format, it has libyaml's message and line number instead.
import { describe, expect, it } from 'vitest';
import { parseUserData } from '../../src/check/parse.js';
import { formatLegacyFinding } from '../../src/check/legacy-report.js';

const mappingValuesMessage = 'mapping values are not allowed in this context';
const missingColonMessage = "could not find expected ':'";
const missingKeyMessage = 'did not find expected key';

describe('YAML syntax errors', () => {
  it.each([
    [
      'write_files:\n  - path: /a\n     content: x\n',
      '4:6 `content` is indented further than `path`',
      `line 3: error: ${mappingValuesMessage}`,
    ],
    [
      'a:\n  - name: b\n    owner: c\n\n    # d\n      content: |\n        x\n',
      '7:1 `content` is not aligned with any key above it',
      `line 6: error: ${missingKeyMessage}`,
    ],
    [
      'hostname: a: b\n',
      '2:11 a value with ": " in it needs quotes',
      `line 1: error: ${mappingValuesMessage}`,
    ],
    [
      'coreos:\n  etcd2\n    name: x\n',
      '3:3 `etcd2` is not followed by ":"',
      `line 3: error: ${mappingValuesMessage}`,
    ],
    [
      'coreos:\n  units:\n  - name: a\n    command start\n\n  - name: b\n',
      '5:5 this line has no ":" after its key',
      `line 6: error: ${missingColonMessage}`,
    ],
    ['a: 1\nc:d\ne: f\n', '3:1 add a space after ":"', `line 3: error: ${missingColonMessage}`],
    [
      'a: 1\nb:\u00a0c\nd: e\n',
      '3:3 found a no-break space (U+00A0): use a regular space',
      `line 3: error: ${missingColonMessage}`,
    ],
    [
      'a:\n  b: 1\n c: 2\n',
      '4:1 `c` is not aligned with any key above it',
      `line 3: error: ${missingKeyMessage}`,
    ],
    [
      'a:\n  - b: 1\n   c: 2\n',
      '4:1 `c` is not aligned with any key above it',
      "line 3: error: did not find expected '-' indicator",
    ],
    [
      'a:\n  b: 1\n\tc: 2\n',
      '4:1 found a tab: indent with spaces',
      'line 3: error: found a tab character that violates indentation',
    ],
    [
      'a: |\n  x\n\ty\n',
      '4:1 found a tab: indent with spaces',
      'line 3: error: found a tab character where an indentation space is expected',
    ],
    [
      'units:\n- name: x\n  content: |\n  [Unit]\n  Description=x\n',
      '5:3 the content of `content` must be indented further than `content`',
      `line 5: error: ${missingColonMessage}`,
    ],
    [
      'a: "x\nb: 1\n',
      '4:1 the quote on line 2 is never closed',
      'line 3: error: found unexpected end of stream',
    ],
    [
      'a: "x\nb: "y"\n',
      '2:6 the quote on line 2 is never closed',
      `line 2: error: ${missingKeyMessage}`,
    ],
    ['a: "x"y"\n', '2:7 the preceding quote ends the value', `line 1: error: ${missingKeyMessage}`],
    [
      'a: - b\n',
      '2:4 a list must start on its own line',
      'line 1: error: block sequence entries are not allowed in this context',
    ],
    [
      'a: 1\n<<<<<<< HEAD\nb: 2\n=======\n',
      '3:1 a merge conflict was never resolved',
      `line 3: error: ${missingColonMessage}`,
    ],
    [
      '```yaml\na: 1\n```\n',
      '2:1 this is a Markdown code fence: remove the line',
      'line 1: error: found character that cannot start any token',
    ],
    [
      'a: 1\n{% if b %}\n',
      '3:2 {% if b %} is a template that was never filled in',
      'line 2: error: found character that cannot start any token',
    ],
    [
      '{{ a }}\nb: c\n',
      '3:1 {{ a }} is a template that was never filled in',
      'line 2: error: did not find expected <document start>',
    ],
  ])('locates and explains the error in %j', (body, expectedHint, expectedReference) => {
    const [finding] = parseUserData(`#cloud-config\n${body}`).findings;

    expect(`${finding?.line}:${finding?.column} ${finding?.hint}`).toBe(expectedHint);
    expect(formatLegacyFinding(finding!)).toBe(expectedReference);
  });

  it('reports {{token}} as an unfilled template, except in the reference report', () => {
    const text = '#cloud-config\ncoreos: {etcd2: {discovery: {{token}}}}\n';
    const [finding] = parseUserData(text).findings;

    expect(finding).toMatchObject({
      message: '{{token}} is a template that was never filled in',
      line: 2,
      column: 30,
    });
    expect(formatLegacyFinding(finding!)).toMatch(
      /^line 1: error: invalid map key: map\[interface/,
    );
  });
});
