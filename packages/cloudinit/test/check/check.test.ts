// Tests the check results that other programs consume: the list of findings for a file, and the
// JSON report.
import { describe, expect, it } from 'vitest';
import { checkUserData } from '../../src/check/check.js';
import { buildCheckReport } from '../../src/check/report.js';

const text = '#cloud-config\nhostname: $name\ncoreos:\n  write-files: []\n  units: [{name: web}]\n';

describe('checkUserData', () => {
  it('merges validator findings and advice by position, without duplicates', () => {
    const { kind, isValid, findings } = checkUserData(text);

    expect([kind, isValid]).toEqual(['cloud-config', false]);
    expect(
      findings.map((finding) => [finding.line, finding.column, finding.endColumn, finding.rule]),
    ).toEqual([
      [2, 11, 16, 'unknown-variable'],
      [4, 3, 14, 'unknown-key'],
      [5, 18, 21, 'unit-name'],
    ]);
  });

  it.each([
    ['cloud-config', true, '#cloud-config\nhostname: $name\n'],
    ['cloud-config', false, '#cloud-config\nhostnam: a\n'],
    ['error', false, '#cloud-config\na: b: c\n'],
    ['error', false, 'hostname: a\n'],
    ['script', false, '#!/bin/sh\n'],
    ['ignition', false, '{"ignition": {"version": "2.0.0"}}'],
    ['empty', false, ''],
  ])('returns kind %s, isValid %s and exactly one finding for %j', (kind, isValid, input) => {
    const check = checkUserData(input);

    expect([check.kind, check.isValid]).toEqual([kind, isValid]);
    expect(check.findings).toHaveLength(1);
  });

  const mimeBody = '\n--B\nContent-Type: text/cloud-config\n\n#cloud-config\nhostname: a\n--B--\n';

  it.each([
    ['multipart MIME user-data', `Content-Type: multipart/mixed; boundary="B"\n${mimeBody}`],
    [
      'multipart MIME user-data',
      `From nobody Mon Jan  1\r\nMIME-Version: 1.0\r\ncontent-type:\r\n Multipart/Mixed\r\n${mimeBody}`,
    ],
    ['MIME user-data', 'Content-Type: text/cloud-config\n\n#cloud-config\nhostname: a\n'],
    ['#cloud-config-archive', '#cloud-config-archive\n- content: |\n    #cloud-config\n'],
    ['#cloud-boothook', '#cloud-boothook\necho a\n'],
    ['#include', '#include\nhttp://127.0.0.1/user-data\n'],
  ])('says that CoreOS does not support %s', (format, input) => {
    const { findings } = checkUserData(input);

    expect(findings.map(({ hint }) => hint)).toEqual([
      expect.stringContaining(`CoreOS does not support ${format}`),
    ]);
  });

  it('does not mistake a MIME header inside a file for the format of the user-data', () => {
    const input = 'write_files:\n  - content: |\n      Content-Type: multipart/mixed\n';

    expect(checkUserData(input).findings[0]?.hint).toBe('add #cloud-config as the first line');
  });
});

describe('buildCheckReport', () => {
  it('lists each file with its findings', () => {
    const files = [
      { file: 'a.yaml', check: checkUserData('#cloud-config\nhostname: a\n') },
      { file: 'b.yaml', check: checkUserData('#cloud-config\nhostnam: a\n') },
    ];

    expect(buildCheckReport(files)).toEqual({
      schema: 1,
      valid: false,
      files: [
        { file: 'a.yaml', kind: 'cloud-config', valid: true, findings: [] },
        {
          file: 'b.yaml',
          kind: 'cloud-config',
          valid: false,
          findings: [
            {
              severity: 'error',
              rule: 'unknown-key',
              line: 2,
              column: 1,
              endColumn: 8,
              message: 'unrecognized key "hostnam"',
              hint: 'did you mean hostname?',
            },
          ],
        },
      ],
    });
  });
});

describe('validation with the rules of release 1.14', () => {
  const legacyConfig = `#cloud-config
coreos:
  update: {reboot-strategy: best-effort}
  fleet: {verbosity: 1}
  units: [{name: fleet.service, command: start}]
`;

  it('rejects the best-effort strategy, and reports fleet as deprecated', () => {
    expect(checkUserData(legacyConfig).findings).toEqual([]);
    expect(checkUserData(legacyConfig, { rules: '1.14' })).toMatchObject({
      isValid: false,
      findings: [
        {
          line: 3,
          message: 'invalid value best-effort',
          hint: 'valid values: etcd-lock, reboot, off',
        },
        {
          line: 4,
          severity: 'warning',
          message: 'deprecated key "fleet" (fleet is no longer shipped in Container Linux)',
        },
      ],
    });
  });
});

describe('configs that are compiled to Ignition', () => {
  const units = 'systemd:\n  units:\n    - name: a.service\n';
  const formats = [
    ['a Butane config', `variant: flatcar\nversion: 1.1.0\n${units}`],
    ['a Butane config', '# Our machines\r\n---\r\nversion: 1.5.0\r\n"variant": fcos\r\n'],
    ['a Container Linux Config', units],
    ['a Container Linux Config', 'etcd:\n  name: "{HOSTNAME}"\n'],
    ['a Container Linux Config', 'ignition:\n  config: {}\nlocksmith:\n  reboot_strategy: off\n'],
  ];

  it.each([...formats, ['a Container Linux Config', 'storage:\n{{ range .Files }}\n']])(
    'names %s, but reports it to the original validator as before: %j',
    (format, input) => {
      expect(checkUserData(input).findings).toMatchObject([
        {
          severity: 'error',
          message: `this is ${format}, but Corral needs a cloud-config to boot a node`,
          hint: expect.stringContaining('systemd.units as coreos.units') as string,
          referenceMessage: 'must be "#cloud-config" or begin with "#!"',
        },
      ]);
    },
  );

  it.each(formats.filter(([, input]) => !input?.startsWith('etcd:')))(
    'names %s after a #cloud-config line: %j',
    (format, input) => {
      expect(checkUserData(`#cloud-config\n${input}`).findings[0]?.message).toContain(format);
    },
  );

  it.each([
    `coreos:\n  update: {}\n${units}`,
    'write_files:\n  - content: |\n      variant: fcos\n',
    'hostname: a\netcd:\n  name: a\n',
  ])('does not mistake a cloud-config for one: %j', (input) => {
    expect(checkUserData(input).findings[0]?.hint).toBe('add #cloud-config as the first line');
    const { findings } = checkUserData(`#cloud-config\n${input}`);
    expect(findings.map(({ rule }) => rule)).not.toContain('other-config');
  });
});
