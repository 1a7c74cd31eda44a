// What jest loads. `--testRunner` wraps jest-circus to get its events: a reporter or a set-up file on the command
// line would replace those of the user's configuration.
export const jestPlugin = (circus: string): string => String.raw`
const circus = require(${JSON.stringify(circus)});

function testsIn(block, titles = []) {
  return block.children.flatMap((child) =>
    child.type === 'test' ? [{ test: child, titles: [...titles, child.name] }] : testsIn(child, [...titles, child.name]),
  );
}

function wouldRun({ test, titles }, state) {
  for (let node = test; node; node = node.parent) {
    if (node.mode === 'skip' || node.mode === 'todo') return false;
  }
  if (state.hasFocusedTests && test.mode !== 'only') return false;
  return !state.testNamePattern || state.testNamePattern.test(titles.join(' '));
}

function emitJestFailure(error, kind, phase) {
  const isTimeout = typeof error === 'string' && /^Exceeded timeout of/.test(error);
  emitFailure(isTimeout ? error.split('\n')[0] : error, isTimeout ? 'timeout' : kind, phase);
}

const phaseOf = (hook) => (hook.type.startsWith('before') ? 'set-up' : 'clean-up');

function follower(file, project) {
  let target;
  let failures = [];
  return (event, state) => {
    if (event.name === 'run_start') {
      const numbered = numbering();
      for (const one of testsIn(state.rootDescribeBlock)) {
        const titles = numbered(file, one.titles);
        if (!selected && wouldRun(one, state)) emit('test', { file, titles, project });
        const isWanted = selected && project === selected.project && (selected.titles.length === 0 || isSelected(file, titles));
        if (isWanted) target = one.test;
        else one.test.mode = 'skip';
      }
      if (target) emit('running');
    }
    if (!target) return;
    if (event.name === 'hook_start') emit('running', { phase: phaseOf(event.hook) });
    if (event.name === 'test_fn_start') emit('running');
    if (event.name === 'hook_failure') failures.push([event.error, 'error', phaseOf(event.hook)]);
    if (event.name === 'test_fn_failure') failures.push([event.error, 'error']);
    if (event.name === 'error') failures.push([event.error, 'crash']);
    if (event.name === 'test_retry') {
      emit('retried');
      failures = [];
    }
    if (event.name !== 'run_finish') return;
    // Some have no event, such as those of expect.assertions and of snapshots.
    for (const error of target.errors) failures.push([[error].flat()[0], 'assertion']);
    for (const error of state.unhandledErrors) failures.push([error, 'crash']);
    for (const failure of failures) emitJestFailure(...failure);
    emit(target.status === 'done' ? 'passed' : 'skipped');
    emit('ended');
  };
}

// Not async, which would add its frame to the stacks in jest's output.
module.exports = (globalConfig, config, environment, runtime, file, ...more) => {
  const project = config.displayName ? config.displayName.name : undefined;
  const own = environment.handleTestEvent;
  const follow = follower(file, project);
  environment.handleTestEvent = (event, state) => {
    const handled = own && own.call(environment, event, state);
    follow(event, state);
    return handled;
  };
  return (circus.default || circus)(globalConfig, config, environment, runtime, file, ...more).catch((error) => {
    if (!selected) emit('test', { file, titles: [], project });
    else if (project === selected.project) emitFailure(error, 'error', 'set-up');
    throw error;
  });
};
`;

/** `--filter` narrows the user's files to one, so that nothing else of the command line has to be understood. */
export const jestFilter = (major: number): string => `
module.exports = (files) => ({
  filtered: files.filter((file) => file === selected.file).map((test) => ${major < 30 ? '({ test })' : 'test'}),
});
`;
