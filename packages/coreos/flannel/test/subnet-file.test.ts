// Tests the subnet.env file, and the Docker options that are generated from it.
import { replaceFile } from '@corral/kit';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { formatDockerOptions } from '../src/docker-options.js';
import { runMkDockerOpts } from '../src/mk-docker-opts/run.js';
import { parseSubnetFile, formatSubnetFile } from '../src/subnet-file.js';

const text = `FLANNEL_NETWORK=10.210.0.0/16
FLANNEL_SUBNET=10.210.44.1/24
FLANNEL_MTU=1450
FLANNEL_IPMASQ=false
`;
const settings = parseSubnetFile(text);

it("writes the subnet file in flannel's format, and leaves no other file behind", () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-flannel-'));
  const path = join(dir, 'run/subnet.env');

  replaceFile(path, formatSubnetFile(settings));
  replaceFile(path, formatSubnetFile(settings));

  expect(readFileSync(path, 'utf8')).toBe(text);
  expect(readdirSync(join(dir, 'run'))).toEqual(['subnet.env']);
  rmSync(dir, { recursive: true });
});

it('parses a subnet file with CRLF line endings, trailing spaces and quotes', () => {
  const handEdited = text.replaceAll('\n', ' \r\n').replace('1450', '"1450"');
  expect(parseSubnetFile(handEdited)).toEqual(settings);
});

it('rejects a subnet file with an invalid value, and names the variable', () => {
  expect(() => parseSubnetFile(text.replace('MTU=1450', 'MTU=$(id)'))).toThrow(
    expect.objectContaining({
      code: 'E_SUBNET_FILE',
      message: 'FLANNEL_MTU is missing or invalid',
    }),
  );
});

it('generates the same Docker options as flannel', () => {
  const combined = { name: 'DOCKER_OPTS', before: '' };
  expect(formatDockerOptions(settings, { single: true, combined, withIpMasq: true }))
    .toBe(`DOCKER_OPT_BIP="--bip=10.210.44.1/24"
DOCKER_OPT_IPMASQ="--ip-masq=true"
DOCKER_OPT_MTU="--mtu=1450"
DOCKER_OPTS=" --bip=10.210.44.1/24 --ip-masq=true --mtu=1450"
`);
});

it("disables Docker's masquerading when flannel masquerades, and keeps existing options", () => {
  const masquerading = { ...settings, ipMasq: true };
  expect(formatDockerOptions(masquerading, { single: true, withIpMasq: true })).toContain(
    'DOCKER_OPT_IPMASQ="--ip-masq=false"\n',
  );
  const combined = { name: 'MORE', before: '--label "a b"' };
  expect(formatDockerOptions(masquerading, { single: false, combined, withIpMasq: false })).toBe(
    'MORE="--label \\"a b\\"  --bip=10.210.44.1/24 --mtu=1450"\n',
  );
});

it('rejects a subnet file above 64 KiB in mk-docker-opts', () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-flannel-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'subnet.env');
  writeFileSync(path, text.padEnd(64 * 1024 + 1, '\n'));
  const errors: string[] = [];

  const code = runMkDockerOpts(['-f', path, '-d', join(dir, 'docker.env')], {
    environment: {},
    stderr: (line) => void errors.push(line),
  });

  expect([code, errors]).toEqual([
    1,
    [`mk-docker-opts: ${path}: larger than the limit of 64 KiB\n`],
  ]);
});
