// An nx plugin that keeps all nx configuration in nx.json. nx applies `targetDefaults` only to
// targets that a project already has, so this plugin creates each target in the projects that its
// filter matches. The plugin's options declare test dependencies that are not in package.json, so
// that `nx affected` knows about them.
import { basename, dirname } from 'node:path';

/**
 * @typedef {object} TestDependencies
 * @property {readonly string[]} [runs] projects whose programs the tests run
 * @property {readonly string[]} [reads] globs or named inputs that the tests read. Use this instead of `runs` for a program that itself depends on this project.
 * @typedef {{ readonly filter?: { readonly projects?: readonly string[] } }} TargetDefault
 */

/** @type {import('nx/src/devkit-exports').CreateNodes<Record<string, TestDependencies>>} */
export const createNodesV2 = [
  '{{packages/*,packages/*/*,bench,e2e,examples,tools}/tsconfig.json,docker/Dockerfile,nx.json}',
  (files, options, { nxJsonConfiguration: { namedInputs = {}, targetDefaults = {} } }) =>
    files.map((file) => {
      const root = dirname(file);
      // The root project has the tasks that cover the whole repository.
      const name = root === '.' ? 'corral' : basename(root);
      const { runs = [], reads = [] } = options?.[name] ?? {};
      const targets = Object.entries(targetDefaults)
        .filter(([, defaults]) =>
          [defaults].flat().some((targetDefault) => appliesTo(name, targetDefault)),
        )
        .map(([target]) => [target, {}]);
      const externalInputs = reads.map((input) =>
        input in namedInputs ? input : `{workspaceRoot}/${input}`,
      );
      const project = {
        name,
        targets: Object.fromEntries(targets),
        implicitDependencies: [...runs],
        namedInputs: { outside: externalInputs },
      };
      return [file, { projects: { [root]: project } }];
    }),
];

/**
 * Returns whether a target default applies to the project `name`. Its filter lists either project
 * names, or exclusions that start with "!".
 *
 * @param {string} name
 * @param {TargetDefault} targetDefault
 */
function appliesTo(name, { filter: { projects = [] } = {} }) {
  const isExclusionList = projects.every((pattern) => pattern.startsWith('!'));
  return isExclusionList ? !projects.includes(`!${name}`) : projects.includes(name);
}
