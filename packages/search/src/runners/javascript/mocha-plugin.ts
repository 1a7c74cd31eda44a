// Loaded by mocha's `--require`. It acts when the tree of tests is complete, and leaves the reporter alone.
export const mochaPlugin = String.raw`
const fs = require('fs');
const path = require('path');

// The copy that is running, which need not be the one nearest to the tests.
function findMocha() {
  let root = fs.realpathSync(require.resolve(process.argv[1]));
  while (root !== path.dirname(root)) {
    root = path.dirname(root);
    const manifest = path.join(root, 'package.json');
    if (fs.existsSync(manifest) && require(manifest).name === 'mocha') return root;
  }
  return path.dirname(require.resolve('mocha/package.json', { paths: [directory] }));
}

const root = findMocha();
const exported = require(root);
const Mocha = exported.default || exported;
const major = parseInt(require(path.join(root, 'package.json')).version, 10);

function before(prototype, name, action) {
  const original = prototype[name];
  if (original === undefined) return;
  prototype[name] = function () {
    action(this);
    return original.apply(this, arguments);
  };
}

function eachSuite(suite, visit, titles = []) {
  visit(suite, titles);
  suite.suites.forEach((child) => eachSuite(child, visit, titles.concat(child.title || [])));
}

const names = new Map();
const numbered = numbering();
function nameTests(rootSuite) {
  eachSuite(rootSuite, (suite, titles) => {
    for (const test of suite.tests.filter((one) => !names.has(one))) {
      const file = path.resolve(test.file || suite.file || '.');
      names.set(test, { file, titles: numbered(file, titles.concat(test.title)) });
    }
  });
}

function list(runner) {
  eachSuite(runner.suite, (suite) => {
    for (const test of suite.tests) {
      const matches = test.fullTitle().search(runner._grep) >= 0;
      if (matches !== Boolean(runner._invert) && !test.isPending()) emit('test', names.get(test));
    }
  });
  emit('ended');
  exit(0);
}

function phaseOf(runnable) {
  if (runnable.type !== 'hook') return undefined;
  return /^"before/.test(runnable.title) ? 'set-up' : 'clean-up';
}

function kindOf(error) {
  if (!error) return 'error';
  if (/^timeout of \d+ms exceeded/i.test(error.message)) return 'timeout';
  return error.uncaught ? 'crash' : 'error';
}

function runSelected(runner) {
  // mocha skips the hooks of suites that have no tests left.
  eachSuite(runner.suite, (suite) => {
    suite.tests = suite.tests.filter((test) => isSelected(names.get(test).file, names.get(test).titles));
  });
  runner.total = runner.grepTotal(runner.suite);
  let attempts = 0;
  runner.on('test', () => emit(++attempts > 1 ? 'retried' : 'running'));
  runner.on('hook', (hook) => emit('running', { phase: phaseOf(hook) }));
  runner.on('hook end', () => emit('running'));
  runner.on('pass', () => emit('passed'));
  runner.on('pending', () => emit('skipped'));
  runner.on('fail', (runnable, error) => emitFailure(error, kindOf(error), phaseOf(runnable)));
  runner.on('end', () => emit('ended'));
}

before(Mocha.prototype, 'run', (mocha) => {
  if (selected) return;
  const modes = ['parallel', 'watch'].filter((mode) => mocha.options[mode]);
  if (major < 6 && process.argv.some((word) => /^(-w|--watch)$/.test(word))) modes.push('watch');
  emit('runner', { major, modes });
  if (modes.length > 0) exit(0);
  // The listing exits before the teardown could undo it.
  if (!mocha.options.delay) mocha.options.enableGlobalSetup = false;
});

before(Mocha.prototype, 'loadFilesAsync', (mocha) => {
  if (request.loadsOneFile) mocha.files = [selected.file];
});

let isHooked = false;
before(Mocha.Runner.prototype, 'run', (runner) => {
  // A test may start a runner of its own.
  if (isHooked) return;
  isHooked = true;
  // Before .only removes tests, and again for those that --delay adds.
  nameTests(runner.suite);
  runner.prependListener('start', () => {
    nameTests(runner.suite);
    if (selected) runSelected(runner);
    else list(runner);
  });
});
`;
