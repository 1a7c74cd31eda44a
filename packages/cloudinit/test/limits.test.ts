// Tests that every source of user-data and metadata enforces its size limit.
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { checkUserData } from '../src/check/check.js';
import { formatFindingWithExcerpt } from '../src/check/findings/findings.js';
import { applyOnMachine, fakeMachine, runProgram } from './support/program.js';
import { startLocalService } from './support/servers.js';
import { writeFileIn, temporaryDir } from './support/temporary-dir.js';

const mebibyte = 1024 * 1024;
const configOfSize = (bytes: number): string => '#cloud-config\n#'.padEnd(bytes, 'x');
const tooLarge = configOfSize(mebibyte + 1);

describe('user-data size limit', () => {
  it('accepts a file of exactly 1 MiB, and rejects a larger one', async () => {
    using dir = temporaryDir();
    const fileAtLimit = writeFileIn(dir.path, 'a.yaml', configOfSize(mebibyte));
    const oversizedFile = writeFileIn(dir.path, 'b.yaml', tooLarge);

    expect(await runProgram(['-validate', `-from-file=${fileAtLimit}`])).toMatchObject({
      code: 0,
      stderr: '',
    });
    expect(await runProgram(['-validate', `-from-file=${oversizedFile}`])).toMatchObject({
      code: 1,
      stderr: `${oversizedFile}: larger than the limit of 1 MiB\n`,
    });
  });

  it.each([
    ['-from-configdrive=@', 'openstack/latest/user_data'],
    ['-from-waagent=@', 'CustomData'],
  ])('rejects more than 1 MiB from %s', async (flag, path) => {
    const { code, stderr } = await applyOnMachine({ [path]: tooLarge, provisioned: '' }, flag);

    expect(stderr).toContain(`@/${path}: larger than the limit of 1 MiB`);
    expect(code).toBe(1);
  });

  it.each([
    ['-from-url', ''],
    ['-from-ec2-metadata', '2009-04-04/user-data'],
  ])('rejects more than 1 MiB from %s, without retrying', async (flag, path) => {
    await using service = await startLocalService((requestedPath) =>
      requestedPath === `/${path}` ? tooLarge : '',
    );
    const machine = fakeMachine('/nonexistent');

    const { code, stderr } = await runProgram(
      ['-validate', `${flag}=${service.baseUrl}`],
      {},
      machine,
    );

    expect(stderr).toContain(`${service.baseUrl}${path}: larger than the limit of 1 MiB`);
    expect(stderr).not.toContain('Attempt #2');
    expect(code).toBe(1);
  });

  it('does not decompress more than 1 MiB from an OVF environment', async () => {
    const property = (key: string, value: string): string =>
      `<Property key="guestinfo.coreos.config.${key}" value="${value}"/>`;
    const data = property('data', gzipSync(tooLarge).toString('base64'));
    const xml = `<E><PropertySection>${data}${property('data.encoding', 'gzip+base64')}</PropertySection></E>`;

    const { code, stderr } = await applyOnMachine(
      { 'ovf.xml': xml },
      '-from-vmware-ovf-env=@/ovf.xml',
    );

    expect(stderr).toContain('it unpacks to more than 1 MiB');
    expect(code).toBe(1);
  });
});

it.each([
  ['-from-configdrive=@', 'openstack/latest/meta_data.json'],
  ['-from-waagent=@', 'SharedConfig.xml'],
  ['-from-vmware-ovf-env=@/ovf.xml', 'ovf.xml'],
])('rejects more than 4 MiB of metadata from %s', async (flag, path) => {
  const { code, stderr } = await applyOnMachine(
    { [path]: ' '.repeat(4 * mebibyte + 1), provisioned: '' },
    flag,
  );

  expect(stderr).toContain(`@/${path}: larger than the limit of 4 MiB`);
  expect(code).toBe(1);
});

it('shows only an excerpt around a finding in a very long line', () => {
  const padding = 'x'.repeat(5_000);
  const text = `#cloud-config\n{hostname: ${padding}, wrong: 1, manage_etc_hosts: ${padding}}\n`;

  const [rendered = ''] = checkUserData(text).findings.map((finding) =>
    formatFindingWithExcerpt(finding, text, 'a.yaml'),
  );

  const [header, , sourceLine = '', caretLine = ''] = rendered.split('\n');
  expect(header).toBe('a.yaml:2:5014  error: unrecognized key "wrong"');
  expect(sourceLine).toMatch(/^ {2}2 \| …x{77}, wrong: 1, manage_etc_hosts: x+…$/);
  expect(caretLine.indexOf('^^^^^')).toBe(sourceLine.indexOf('wrong'));
});
