// Tests which kube-apiserver a test command gets for the servers that it starts itself.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { findCommandBinaries } from '../../src/protocols/kubernetes/testbed.js';
import { createTempHome } from '../temp-home.js';

const project = createTempHome(afterAll);
const [inProject, onPath, inAssets] = ['bin/k8s/1.30.0', 'path', 'assets'].map((dir) => {
  const path = join(project, dir, 'kube-apiserver');
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, '', { mode: 0o755 });
  return path;
}) as [string, string, string];
const controllers = { manager: 'manager', scheduler: 'scheduler' };

it.each([
  ['takes bin/k8s without controllers', undefined, undefined, inProject],
  ['ignores bin/k8s with controllers', controllers, undefined, onPath],
  [
    "honors the command's KUBEBUILDER_ASSETS with controllers",
    controllers,
    dirname(inAssets),
    inAssets,
  ],
])('%s', (_, mainControllers, assets, expected) => {
  const programs = { apiServer: onPath, kubectl: undefined, controllers: mainControllers };
  const context = { folder: project, environment: { PATH: dirname(onPath) } };

  expect(findCommandBinaries({ assets }, programs, context).apiServer).toBe(expected);
});
