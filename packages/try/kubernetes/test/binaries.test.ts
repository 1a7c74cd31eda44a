// Tests where the Kubernetes binaries are found, and how envtest's flags are parsed.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { getFlagValue, removeFlags } from '../src/envtest/flags.js';
import { findBinaries, mayDownloadAssets } from '../src/index.js';

const rootDir = mkdtempSync(join(tmpdir(), 'corral-kubernetes-'));
afterAll(() => rmSync(rootDir, { recursive: true }));

function createServerBinary(name: string): string {
  mkdirSync(join(rootDir, name), { recursive: true });
  writeFileSync(join(rootDir, name, 'kube-apiserver'), '', { mode: 0o755 });
  return join(rootDir, name, 'kube-apiserver');
}

const [fromVariable, fromAssets, fromPath] = ['named', 'assets', 'path'].map(
  createServerBinary,
) as [string, string, string];
const PATH = join(rootDir, 'path');
const KUBEBUILDER_ASSETS = join(rootDir, 'assets');
const withoutControllers = { hasControllers: false };

it.each([
  [{ TEST_ASSET_KUBE_APISERVER: fromVariable, KUBEBUILDER_ASSETS, PATH }, fromVariable],
  [{ KUBEBUILDER_ASSETS, PATH }, fromAssets],
  [{ KUBEBUILDER_ASSETS: rootDir, PATH }, fromPath],
])(
  "searches for the API server binary in envtest's locations first, then on PATH",
  (environment, expected) => {
    expect(findBinaries(environment, withoutControllers).apiServer).toBe(expected);
  },
);

function createProject(name: string, versions: readonly string[]): string {
  mkdirSync(join(rootDir, name, 'internal/controller'), { recursive: true });
  writeFileSync(join(rootDir, name, 'go.mod'), '');
  for (const version of versions) createServerBinary(`${name}/bin/k8s/${version}`);
  return join(rootDir, name);
}

it("finds the newest binary for this host in a project's bin/k8s, also from a subdirectory", () => {
  const platform = `${process.platform}-${process.arch.replace('x64', 'amd64')}`;
  const versions = [`1.9.0-${platform}`, `1.34.0-${platform}`, '1.35.0-windows-s390x'];
  const project = createProject('versions', versions);
  // An interrupted download leaves an empty directory.
  mkdirSync(join(project, `bin/k8s/1.36.0-${platform}`));
  const search = { ...withoutControllers, cwd: join(project, 'internal/controller') };

  expect(findBinaries({ PATH }, search).apiServer).toBe(
    join(project, `bin/k8s/1.34.0-${platform}/kube-apiserver`),
  );
  expect(findBinaries({ KUBEBUILDER_ASSETS }, search).apiServer).toBe(fromAssets);
});

it('ignores a bin/k8s above the project', () => {
  createServerBinary('parent/bin/k8s/1.34.0');
  const cwd = createProject('parent/project', []);

  expect(findBinaries({ PATH }, { ...withoutControllers, cwd }).apiServer).toBe(fromPath);
});

it('expects a download only if the Makefile mentions envtest', () => {
  const project = createProject('fresh', []);
  const cwd = join(project, 'internal');
  writeFileSync(join(project, 'Makefile'), 'test:\n');
  expect(mayDownloadAssets(cwd)).toBe(false);

  writeFileSync(join(project, 'Makefile'), 'test: setup-envtest\n');
  expect(mayDownloadAssets(cwd)).toBe(true);
});

it('reports which binary is missing, and how to install it', () => {
  expect(() => findBinaries({ PATH }, { hasControllers: true })).toThrow(
    expect.objectContaining({
      code: 'E_PROGRAM_MISSING',
      message: 'kube-controller-manager was not found in KUBEBUILDER_ASSETS or on PATH',
      remedies: [expect.stringContaining('kubernetes-server')],
    }),
  );
  expect(() =>
    findBinaries({ TEST_ASSET_KUBE_APISERVER: '/none', PATH }, withoutControllers),
  ).toThrow('TEST_ASSET_KUBE_APISERVER is set to /none, which is not an executable file');
});

it('reads and removes flags written with and without an equals sign', () => {
  const args = ['--port=1', '--dir', '/a=b', '--port', '2', '--ports=3', '--quiet'];

  expect(['port', 'dir', 'none'].map((name) => getFlagValue(args, name))).toEqual([
    '2',
    '/a=b',
    undefined,
  ]);
  expect(removeFlags(args, ['port', 'dir'])).toEqual(['--ports=3', '--quiet']);
});
