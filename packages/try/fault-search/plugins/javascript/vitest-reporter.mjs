// Corral passes this module to vitest's `--reporter` option. It restricts the run to the file that
// contains the selected test, and makes the workers use vitest-runner.mjs.
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/** @import { TestProject, Vitest } from 'vitest/node' */

// Use `require`, because vitest transforms imported modules and cannot transform CommonJS.
const require = createRequire(import.meta.url);
/** @type {typeof import('./events.cjs')} */
const { emit, exit, request } = require('./events.cjs');
/** @type {typeof import('./failures.cjs')} */
const { emitFailure } = require('./failures.cjs');

const { selected } = request;

export default class CorralReporter {
  /** @type {Vitest | undefined} */
  #vitest;

  /** @param {Vitest} vitest */
  async onInit(vitest) {
    this.#vitest = vitest;
    const major = parseInt(vitest.version, 10) || 1;
    const modes = vitest.projects.some(({ config }) => config.browser?.enabled) ? ['browser'] : [];
    const isSupported = modes.length === 0 && major >= 2;
    for (const project of isSupported ? vitest.projects : [])
      configureProject(project, dirname(vitest.distPath));
    const reporters = selected ? [] : await findReporters(vitest, major);
    emit({ type: 'runner', major, modes, reporters });
    if (!isSupported) exit(0);
  }

  onTestRunEnd() {
    if (!selected) return;
    for (const error of this.#vitest?.state.getUnhandledErrors() ?? []) {
      emitFailure(error, { kind: 'crash' });
    }
  }

  /** Versions before vitest 3 call this method instead of `onTestRunEnd`. */
  onFinished() {
    this.onTestRunEnd();
  }
}

/**
 * Returns the names of the configured reporters.
 *
 * @param {Vitest & { server?: Vitest['vite'] }} vitest `vite` is named `server` before vitest 3.
 * @param {number} major
 */
async function findReporters(vitest, major) {
  const { config } = vitest.vite ?? vitest.server;
  /** @type {{ root?: string | undefined, test?: { reporters?: unknown } } | undefined} */
  let userConfig = config;
  // Since vitest 5, the `--reporter` flags replace the configured reporters there, so load the file again.
  if (major >= 5 && config.configFile) {
    /** @type {typeof import('vite')} */
    const vite = createRequire(join(vitest.distPath, 'node.js'))('vite');
    const environment = { command: config.command, mode: config.mode };
    const file = await vite.loadConfigFromFile(environment, config.configFile, config.root);
    userConfig = file?.config;
  }
  return [userConfig?.test?.reporters]
    .flat()
    .map((reporter) => [reporter].flat()[0])
    .filter((name) => typeof name === 'string');
}

/**
 * @param {TestProject & { getName?(): string }} project `name` is `getName()` before vitest 3.
 * @param {string} vitestDir
 */
function configureProject(project, vitestDir) {
  const { config } = project;
  const runners = { custom: config.runner, builtIn: join(vitestDir, 'dist/runners.js') };
  config.env = { ...config.env, CORRAL_VITEST_RUNNERS: JSON.stringify(runners) };
  config.runner = require.resolve('./vitest-runner.mjs');
  config.bail = 0;
  const name = (project.getName ? project.getName() : project.name) || undefined;
  const isWanted = (/** @type {string} */ file) =>
    !selected || (file === selected.file && name === selected.project);
  const globTestFiles = project.globTestFiles.bind(project);
  project.globTestFiles = async (...args) => {
    const files = await globTestFiles(...args);
    return { ...files, testFiles: files.testFiles.filter(isWanted), typecheckTestFiles: [] };
  };
}
