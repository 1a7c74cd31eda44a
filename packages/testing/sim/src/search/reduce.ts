// Reduces a failing script to a short one that violates the same invariant. It removes steps, and
// then the members, settings and arguments that the violation does not need.
import { Scenario, ScriptError, runCommand } from '@corral/raft/scenario';
import { Violation } from '@corral/raft/testing';

type Script = readonly string[];

/** The number of attempts to remove pairs of steps grows with the square of the length. */
const pairwiseLengthMax = 50;

export function reduceScript(original: Script, invariant: string): Script {
  let script = original;
  const attempt = (candidate: Script): boolean => {
    const executed = replay(candidate, invariant);
    script = executed ?? script;
    return executed !== undefined;
  };
  for (let previous: Script = []; previous !== script;) {
    previous = script;
    for (let size = script.length >> 1; size >= 1; size = size > 8 ? size >> 1 : size - 1) {
      for (let start = 1; start < script.length;) {
        if (!attempt(script.toSpliced(start, size))) start += size > 8 ? size : 1;
      }
    }
    if (previous !== script) continue;
    // A request and its reply, or a fault and its repair, can often be removed only together.
    for (let i = 1; i < script.length && script.length <= pairwiseLengthMax; i += 1) {
      for (let j = script.length - 1; j > i; j -= 1) {
        if (attempt(script.toSpliced(j, 1).toSpliced(i, 1))) break;
      }
    }
    if (previous !== script) continue;
    for (let i = 0; i < script.length; i += 1) {
      listSimplerLines(script[i] ?? '').some((line) => attempt(script.with(i, line)));
    }
  }
  return script;
}

/** Returns the line without each of its optional arguments. */
function listSimplerLines(line: string): readonly string[] {
  const words = line.split(' ');
  return words.flatMap((word, i) =>
    /=|^(last|keep|power|\d+)$/.test(word) ? [words.toSpliced(i, 1).join(' ')] : [],
  );
}

/** Returns the steps that applied up to the violation, or undefined if the script does not violate `invariant`. */
function replay(script: Script, invariant: string): Script | undefined {
  const scenario = new Scenario();
  const executed: string[] = [];
  for (const line of script) {
    try {
      if (runCommand(scenario, line) === undefined) executed.push(line);
      if (scenario.results.warning?.invariant === invariant) return executed;
    } catch (error) {
      if (error instanceof ScriptError) return undefined;
      if (!(error instanceof Violation)) throw error;
      return error.invariant === invariant ? [...executed, line] : undefined;
    }
  }
  return undefined;
}
