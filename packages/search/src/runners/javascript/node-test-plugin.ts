// Preloaded into the process of each test file of `node --test`.
//
// Node has no dry run, and its name patterns cannot tell repeated titles apart. A wrapper around `node:test` would
// change the locations in the output. So this reaches the runner's own objects, which are async resources, and decides
// in `createSubtest` which tests exist. Node still applies the user's filters to them.
export const nodeTestPlugin = String.raw`
const { setInterval, setTimeout } = require('timers');
const file = process.argv[1];
const major = parseInt(process.versions.node, 10);
const isWholeFile = Boolean(selected) && selected.titles.length === 0;
const numbered = numbering();
const titlesOf = new Map();
const created = [];
const uncaught = [];
let root, target;

function takeOver(resource) {
  root = resource;
  titlesOf.set(root, []);
  const prototype = Object.getPrototypeOf(root);
  const { createSubtest, createHook } = prototype;
  if (!createSubtest || !createHook) {
    emit('runner', { major, modes: ['unknown'] });
    exit(1);
  }
  if (!selected) {
    prototype.createHook = function (name, fn, options) {
      return createHook.call(this, name, () => {}, options);
    };
  }
  prototype.createSubtest = function (Factory, ...args) {
    const create = () => {
      created.push(createSubtest.call(this, Factory, ...args));
      return created.at(-1);
    };
    if (isWholeFile || !titlesOf.has(this)) return create();
    const at = args.slice(0, 3).findIndex((arg) => typeof arg === 'function');
    const name = (typeof args[0] === 'string' && args[0]) || args[at]?.name || '<anonymous>';
    const titles = numbered('', [...titlesOf.get(this), name]);
    const isSuite = Factory !== root.constructor;
    if (selected && (file !== selected.file || titles.some((title, i) => title !== selected.titles[i]))) {
      return { root, start: async () => {} };
    }
    if (isSuite) {
      // Its function runs inside its constructor, so it has to be known before that returns.
      pendingTitles = titles;
      return create();
    }
    if (!selected && at >= 0) {
      const record = () => void (test.isTodo || emit('test', { file, titles }));
      args[at] = Object.defineProperty(record, 'name', { value: args[at].name });
    }
    const test = create();
    if (selected) target = test;
    return test;
  };
  process.on('unhandledRejection', (error) => uncaught.push(error));
  exitWhenDone();
}

let pendingTitles;
function onResource(id, type, trigger, resource) {
  if (type !== 'Test') return;
  if (root === undefined) takeOver(resource);
  else if (pendingTitles) titlesOf.set(resource, pendingTitles);
  pendingTitles = undefined;
}

// What would close a connection may be in a test or hook that does not run. The timer keeps no process alive.
function exitWhenDone() {
  let isLoaded = process.mainModule !== undefined;
  const loaded = () => (isLoaded = true);
  // The module is in the cache: this only waits for its top-level awaits.
  if (!isLoaded) import(require('url').pathToFileURL(file).href).then(loaded, loaded);
  let checks = 0;
  setInterval(() => {
    const hooks = root.hooks.after;
    const isCleanedUp = !selected || !target || hooks.every((hook) => hook.passed) || hooks.some((hook) => hook.error);
    const isDone = isLoaded && isCleanedUp && created.every((test) => test.parent !== root || test.finished);
    checks = isDone ? checks + 1 : 0;
    if (isDone && !selected) exit();
    // A second is left for errors that come after the test. Then the runner gets to write its report.
    if (checks === 20) process.emit('beforeExit', 0);
    if (checks === 24) exit();
  }, 50).unref();
}

function emitTestFailure(error, phase) {
  const type = error.failureType;
  const isCrash = type === 'uncaughtException' || type === 'unhandledRejection';
  const kind = type === 'testTimeoutFailure' ? 'timeout' : isCrash ? 'crash' : 'error';
  while (error?.code === 'ERR_TEST_FAILURE' && error.cause !== undefined) error = error.cause;
  emitFailure(error, kind, phase);
}

// In the order of causes: Node also fails the tests around a failed one, and cancels those below it.
function report(code) {
  const tests = root ? [root, ...created] : [];
  const hookErrors = (...names) =>
    tests.flatMap((test) => names.flatMap((name) => test.hooks?.[name] ?? [])).flatMap((hook) => hook.error ?? []);
  const errors = created.filter((test) => !test.isTodo && !test.passed).flatMap((test) => test.error ?? []);
  const isOwn = (error) => !/^(subtestsFailed|cancelledByParent|hookFailed)$/.test(error.failureType);
  for (const error of hookErrors('before', 'beforeEach')) emitTestFailure(error, 'set-up');
  for (const error of errors.filter(isOwn)) emitTestFailure(error);
  for (const error of hookErrors('afterEach', 'after')) emitTestFailure(error, 'clean-up');
  if (code !== 0) for (const error of uncaught) emitFailure(error, 'crash', target || isWholeFile ? undefined : 'set-up');
  for (const error of errors) emitTestFailure(error);
  if (target?.skipped || target?.isTodo) emit('skipped');
  else if (target?.passed || isWholeFile) emit('passed');
  if (code === 0 && (!target || target.passed)) emit('ended');
}

// Neither the parent process, nor the threads and processes that a test starts.
if (request.path && process.env.NODE_TEST_CONTEXT && require('worker_threads').isMainThread) {
  delete process.env.CORRAL_TEST_REQUEST;
  require('async_hooks').createHook({ init: onResource }).enable();
  process.on('uncaughtExceptionMonitor', (error) => uncaught.push(error));
  if (!selected) emit('runner', { major });
  else if (file === selected.file) emit('running');
  process.on('exit', (code) => {
    if (selected) return void (file === selected.file && report(process.exitCode ?? code));
    const isBroken = uncaught.length > 0 || created.some((test) => titlesOf.has(test) && test.error?.failureType === 'testCodeFailure');
    if (root === undefined || isBroken) emit('test', { file, titles: [] });
  });
}
`;
