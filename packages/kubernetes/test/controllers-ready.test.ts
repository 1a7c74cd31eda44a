// Tests that a control plane is not ready while its controllers still have initial objects to write.
import { expect, it } from 'vitest';
import { areControllersReady } from '../src/control-plane/controllers-ready.js';
import type { Listed } from '../src/control-plane/controllers-ready.js';

const named = (name: string, namespace = ''): Listed => ({ metadata: { name, namespace } });
const [reading, writing] = [{ verbs: ['get'] }, { verbs: ['create'] }];
const rolesWith = (rules: readonly unknown[] | null): readonly Listed[] => [
  { metadata: { name: 'reader', labels: { to: 'edit' } }, rules: [reading] },
  { metadata: { name: 'writer', labels: { to: 'edit' } }, rules: [writing] },
  { metadata: { name: 'other', labels: { to: 'admin' } }, rules: [{ verbs: ['*'] }] },
  {
    metadata: { name: 'edit' },
    rules,
    aggregationRule: { clusterRoleSelectors: [{ matchLabels: { to: 'edit' } }] },
  },
];
const complete: Readonly<Record<string, readonly Listed[]>> = {
  nodes: [named('node-1')],
  namespaces: [named('default'), named('kube-system')],
  serviceaccounts: [named('default', 'default'), named('default', 'kube-system')],
  configmaps: [named('kube-root-ca.crt', 'default'), named('kube-root-ca.crt', 'kube-system')],
  clusterroles: rolesWith([reading, writing]),
};

function isReadyWith(changed: typeof complete): Promise<boolean> {
  const objects = { ...complete, ...changed };
  return areControllersReady((path) => Promise.resolve(objects[path.split('/').at(-1)!]!), 1);
}

it('is ready when the controllers have written everything', async () => {
  expect(await isReadyWith({})).toBe(true);
});

it.each<[string, typeof complete]>([
  ['a node is tainted', { nodes: [{ ...named('node-1'), spec: { taints: [{}] } }] }],
  ['a namespace lacks its service account', { serviceaccounts: [named('default', 'default')] }],
  [
    'a namespace lacks the root certificate',
    { configmaps: [named('kube-root-ca.crt', 'default'), named('other', 'kube-system')] },
  ],
  ['a role is not aggregated', { clusterroles: rolesWith(null) }],
  ['a role is partly aggregated', { clusterroles: rolesWith([reading]) }],
])('is not ready while %s', async (_, changed) => {
  expect(await isReadyWith(changed)).toBe(false);
});
