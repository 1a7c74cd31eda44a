// What vitest loads. A reporter narrows the run to one file, and installs a test runner in the workers. That one
// sees the collected tests, skips those that are not wanted, and reports on the one that is.
export const vitestReporter = (plugin: string, runner: string): string => `
import { createRequire } from 'node:module';
export default createRequire(import.meta.url)(${JSON.stringify(plugin)}).reporter(${JSON.stringify(runner)});
`;

export const vitestRunner = (plugin: string): string => `
import { createRequire } from 'node:module';
import * as vitest from 'vitest';
const plugin = createRequire(${JSON.stringify(plugin)})(${JSON.stringify(plugin)});
const { own, builtIn } = JSON.parse(process.env.CORRAL_VITEST_RUNNERS);
const Base = own ? (await import(own)).default : (vitest.TestRunner ?? (await import(builtIn)).VitestTestRunner);
export default plugin.runner(Base);
`;

export const vitestPlugin = String.raw`
const path = require('path');
const projectName = (project) => (project.getName ? project.getName() : project.name) || undefined;

function prepare(project, runner, root) {
  const { config } = project;
  const runners = { own: config.runner, builtIn: path.join(root, 'dist/runners.js') };
  config.env = { ...config.env, CORRAL_VITEST_RUNNERS: JSON.stringify(runners) };
  config.runner = runner;
  config.bail = 0;
  const glob = project.globTestFiles.bind(project);
  const isWanted = (file) => !selected || (file === selected.file && projectName(project) === selected.project);
  project.globTestFiles = async (...args) => {
    const found = await glob(...args);
    return { ...found, testFiles: found.testFiles.filter(isWanted), typecheckTestFiles: [] };
  };
}

exports.reporter = (runner) =>
  class {
    onInit(vitest) {
      this.vitest = vitest;
      const configured = [(vitest.vite ?? vitest.server).config.test?.reporters ?? []].flat().map((one) => [one].flat()[0]);
      const forPeople = configured.filter((name) => /^(default|basic|verbose|dot|tree|tap|tap-flat|minimal|agent)$/.test(name));
      const major = parseInt(vitest.version, 10) || 1;
      const modes = vitest.projects.some(({ config }) => config.browser?.enabled) ? ['browser'] : [];
      emit('runner', { major, modes, reporters: forPeople.length > 0 ? forPeople : ['default'] });
      if (modes.length > 0 || major < 2) exit(0);
      for (const project of vitest.projects) prepare(project, runner, path.dirname(vitest.distPath));
    }
    onTestRunEnd() {
      if (!selected) return;
      for (const error of this.vitest.state.getUnhandledErrors()) emitFailure(error, 'crash');
    }
    // Its name before vitest 3.
    onFinished() {
      this.onTestRunEnd();
    }
  };

function tasksIn(suite, titles = []) {
  return suite.tasks.flatMap((task) => {
    const own = { task, titles: [...titles, task.name] };
    return task.type === 'suite' ? tasksIn(task, own.titles) : [own];
  });
}

const pathTo = (task) => (task.suite ? [...pathTo(task.suite), task] : task.file && task.file !== task ? [task.file, task] : [task]);

function skipAllBut(wanted, task) {
  if (!wanted.includes(task) && task.mode !== 'todo') task.mode = 'skip';
  for (const child of task.tasks ?? []) skipAllBut(wanted, child);
}

// Returns the selected test, if it is in the file.
function choose(file) {
  const place = { file: file.filepath, project: file.projectName || undefined };
  if (selected) emit('running', { phase: 'set-up' });
  if (file.result?.state === 'fail') {
    if (!selected) emit('test', { ...place, titles: [] });
    return undefined;
  }
  if (selected?.titles.length === 0) return file;
  const numbered = numbering();
  let target;
  for (const { task, titles: plain } of tasksIn(file)) {
    const titles = numbered(place.file, plain);
    const wouldRun = pathTo(task).every(({ mode }) => mode !== 'skip' && mode !== 'todo');
    if (!selected && wouldRun) emit('test', { ...place, titles });
    if (selected && isSelected(place.file, titles)) target = task;
  }
  skipAllBut(target ? pathTo(target) : [], file);
  return target;
}

function emitErrors(task, phase) {
  for (const error of task.result?.errors ?? []) {
    const isTimeout = /^(Test|Hook) timed out in \d+ms/.test(error.message);
    if (isTimeout) emitFailure({ message: error.message.split('\n')[0], stack: error.stack }, 'timeout', phase);
    else emitFailure(error, 'error', phase);
  }
}

function report(file, test, hasBodyPassed) {
  const suites = test && test !== file ? pathTo(test).slice(0, -1) : [file];
  const isInSetUp = (task, hook) => !test || task.result?.hooks?.[hook] === 'run';
  for (const suite of suites.filter((one) => isInSetUp(one, 'beforeAll'))) emitErrors(suite, 'set-up');
  if (test?.result?.retryCount > 0) emit('retried');
  if (test?.result?.state === 'fail') {
    if (test === file) for (const { task } of tasksIn(file)) emitErrors(task);
    else emitErrors(test, isInSetUp(test, 'beforeEach') ? 'set-up' : hasBodyPassed ? 'clean-up' : undefined);
  }
  for (const suite of suites) emitErrors(suite, 'clean-up');
  if (test) emit(test.result?.state === 'pass' ? 'passed' : 'skipped');
  emit('ended');
}

exports.runner = (Base) =>
  class extends Base {
    #target;
    #hasBodyPassed = false;
    constructor(...args) {
      super(...args);
      // vitest assigns a wrapper that sends the tests to the reporters, which have to see what is skipped.
      let collected = this.onCollected;
      const seen = new WeakSet();
      Object.defineProperty(this, 'onCollected', {
        set: (wrapper) => (collected = wrapper),
        get() {
          const next = collected;
          return (files) => {
            for (const file of files.filter((one) => !seen.has(one))) {
              seen.add(file);
              this.#target = choose(file);
            }
            return next?.call(this, files);
          };
        },
      });
    }
    onBeforeTryTask(...args) {
      emit('running');
      this.#hasBodyPassed = false;
      return super.onBeforeTryTask?.(...args);
    }
    async onAfterTryTask(test, ...args) {
      await super.onAfterTryTask?.(test, ...args);
      // expect.soft fails a test without throwing.
      this.#hasBodyPassed = test.result.state !== 'fail';
    }
    onAfterRunFiles(files, ...args) {
      if (selected) for (const file of files) report(file, this.#target, this.#hasBodyPassed);
      return super.onAfterRunFiles?.(files, ...args);
    }
  };
`;
