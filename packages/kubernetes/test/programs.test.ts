// Tests where the Kubernetes binaries are found, and how envtest's flags are parsed.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { valueOf, without } from '../src/envtest/flags.js';
import { findPrograms } from '../src/index.js';

const top = mkdtempSync(join(tmpdir(), 'corral-kubernetes-'));
afterAll(() => rmSync(top, { recursive: true }));

function serverIn(name: string): string {
  mkdirSync(join(top, name));
  writeFileSync(join(top, name, 'kube-apiserver'), '', { mode: 0o755 });
  return join(top, name, 'kube-apiserver');
}

const [named, asset, onPath] = ['named', 'assets', 'path'].map(serverIn) as [
  string,
  string,
  string,
];
const PATH = join(top, 'path');
const KUBEBUILDER_ASSETS = join(top, 'assets');
const alone = { hasControllers: false };

it.each([
  [{ TEST_ASSET_KUBE_APISERVER: named, KUBEBUILDER_ASSETS, PATH }, named],
  [{ KUBEBUILDER_ASSETS, PATH }, asset],
  [{ KUBEBUILDER_ASSETS: top, PATH }, onPath],
])("searches envtest's locations first, then PATH", (environment, found) => {
  expect(findPrograms(environment, alone).apiServer).toBe(found);
});

it('reports which binary is missing, and how to install it', () => {
  expect(() => findPrograms({ PATH }, { hasControllers: true })).toThrow(
    expect.objectContaining({
      code: 'E_PROGRAM_MISSING',
      message: 'kube-controller-manager was not found in KUBEBUILDER_ASSETS or on PATH',
      remedies: [expect.stringContaining('kubernetes-server')],
    }),
  );
  expect(() => findPrograms({ TEST_ASSET_KUBE_APISERVER: '/none', PATH }, alone)).toThrow(
    'TEST_ASSET_KUBE_APISERVER is set to /none, which is not an executable file',
  );
});

it('reads and removes flags written with and without an equals sign', () => {
  const words = ['--port=1', '--dir', '/a=b', '--port', '2', '--ports=3', '--quiet'];

  expect(['port', 'dir', 'none'].map((name) => valueOf(words, name))).toEqual([
    '2',
    '/a=b',
    undefined,
  ]);
  expect(without(words, ['port', 'dir'])).toEqual(['--ports=3', '--quiet']);
});
