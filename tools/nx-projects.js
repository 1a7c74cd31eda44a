// The nx plugin that lets nx.json be the only configuration. nx applies `targetDefaults` only to targets that a project
// already has, so this gives each project the targets whose filters name it. The plugin's options add what a project's
// tests need beyond the dependencies in its package.json, so that `nx affected` knows about it.
import { basename, dirname } from 'node:path';

/**
 * @typedef {object} Needs
 * @property {readonly string[]} [runs] projects whose programs it runs
 * @property {readonly string[]} [reads] globs or named inputs; also for a program that depends on this project in turn
 * @typedef {{ readonly filter?: { readonly projects?: readonly string[] } }} TargetDefault
 */

/** @type {import('nx/src/devkit-exports').CreateNodes<Record<string, Needs>>} */
export const createNodesV2 = [
  '{{packages/*,bench,e2e,examples,tools}/tsconfig.json,docker/Dockerfile}',
  (files, options, { nxJsonConfiguration: { namedInputs = {}, targetDefaults = {} } }) =>
    files.map((file) => {
      const root = dirname(file);
      const name = basename(root);
      const { runs = [], reads = [] } = options?.[name] ?? {};
      const targets = Object.entries(targetDefaults)
        .filter(([, defaults]) => [defaults].flat().some((one) => appliesTo(name, one)))
        .map(([target]) => [target, {}]);
      const outside = reads.map((one) => (one in namedInputs ? one : `{workspaceRoot}/${one}`));
      const project = {
        name,
        targets: Object.fromEntries(targets),
        implicitDependencies: [...runs],
        namedInputs: { outside },
      };
      return [file, { projects: { [root]: project } }];
    }),
];

/**
 * A filter is a list of project names, or a list of exceptions that start with "!".
 *
 * @param {string} name
 * @param {TargetDefault} targetDefault
 */
function appliesTo(name, { filter: { projects = [] } = {} }) {
  const isExceptions = projects.every((one) => one.startsWith('!'));
  return isExceptions ? !projects.includes(`!${name}`) : projects.includes(name);
}
