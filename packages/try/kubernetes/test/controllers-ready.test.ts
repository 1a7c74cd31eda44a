// Tests that a control plane is not ready while its controllers still have initial objects to write.
import { expect, it } from 'vitest';
import { areControllersReady } from '../src/control-plane/controllers-ready.js';
import type { ListedObject } from '../src/control-plane/controllers-ready.js';

const createObject = (name: string, namespace = ''): ListedObject => ({
  metadata: { name, namespace },
});
const [readRule, writeRule] = [{ verbs: ['get'] }, { verbs: ['create'] }];
const createRoles = (rules: readonly unknown[] | null): readonly ListedObject[] => [
  { metadata: { name: 'reader', labels: { to: 'edit' } }, rules: [readRule] },
  { metadata: { name: 'writer', labels: { to: 'edit' } }, rules: [writeRule] },
  { metadata: { name: 'other', labels: { to: 'admin' } }, rules: [{ verbs: ['*'] }] },
  {
    metadata: { name: 'edit' },
    rules,
    aggregationRule: { clusterRoleSelectors: [{ matchLabels: { to: 'edit' } }] },
  },
];
const readyObjects: Readonly<Record<string, readonly ListedObject[]>> = {
  nodes: [createObject('node-1')],
  namespaces: [createObject('default'), createObject('kube-system')],
  serviceaccounts: [createObject('default', 'default'), createObject('default', 'kube-system')],
  configmaps: [
    createObject('kube-root-ca.crt', 'default'),
    createObject('kube-root-ca.crt', 'kube-system'),
  ],
  clusterroles: createRoles([readRule, writeRule]),
};

function isReadyWith(overrides: typeof readyObjects): Promise<boolean> {
  const objects = { ...readyObjects, ...overrides };
  return areControllersReady((path) => Promise.resolve(objects[path.split('/').at(-1)!]!), 1);
}

it('the control plane is ready once the controllers have written all initial objects', async () => {
  expect(await isReadyWith({})).toBe(true);
});

it.each<[string, typeof readyObjects]>([
  ['a node is tainted', { nodes: [{ ...createObject('node-1'), spec: { taints: [{}] } }] }],
  [
    'a namespace lacks its service account',
    { serviceaccounts: [createObject('default', 'default')] },
  ],
  [
    'a namespace lacks the root certificate',
    {
      configmaps: [
        createObject('kube-root-ca.crt', 'default'),
        createObject('other', 'kube-system'),
      ],
    },
  ],
  ['a role is not aggregated', { clusterroles: createRoles(null) }],
  ['a role is partly aggregated', { clusterroles: createRoles([readRule]) }],
])('the control plane is not ready while %s', async (_, overrides) => {
  expect(await isReadyWith(overrides)).toBe(false);
});
