// The test classes that Surefire would run, and their test methods, from the compiled classes alone.
import type { Execution } from './build.js';
import type { ClassFile, Classes, Member } from './class-file.js';
import { selectionOf } from './patterns.js';

export type TestClass = {
  readonly name: string;
  /** Undefined where only a run of the class shows them. */
  readonly methods: readonly string[] | undefined;
  readonly selector: string;
};

const marksTest =
  /^org\.junit\.(?:.*\.)?(?:Test|ParameterizedTest|RepeatedTest|TestFactory|TestTemplate)$/;
const disables = /^org\.junit\.(?:Ignore|jupiter\.api\.Disabled)$/;
const nested = 'org.junit.jupiter.api.Nested';
/** Any other annotation may mark a test, and any other parent may have some. */
const isKnown = /^(?:java|kotlin|org\.junit(?!\.runner\.RunWith|\.platform\.suite))\./;

export function testClassesOf(execution: Execution, classes: Classes): TestClass[] {
  return [...classes.values()].flatMap((one) => {
    const enclosing = withEnclosing(one, classes);
    const outermost = enclosing.at(-1) ?? one;
    const selection = selectionOf(execution, one.name, outermost.name);
    if (outermost.isAbstract || enclosing.some(isDisabled) || !selection.hasClass()) return [];
    const { methods, areAll } = testMethodsOf(one, classes);
    // Surefire applies the groups.
    const needsRun = !areAll || (execution.hasGroups && methods.length > 0);
    const selected = needsRun ? undefined : methods.filter((method) => selection.hasMethod(method));
    return [{ name: one.name, methods: selected, selector: selection.selector }];
  });
}

const isDisabled = ({ annotations }: Member): boolean =>
  annotations.some((name) => disables.test(name));

/** A @Nested class runs as a part of the class around it. */
function withEnclosing(one: ClassFile, classes: Classes): ClassFile[] {
  const outer = one.annotations.includes(nested) && classes.get(one.name.replace(/\$[^$]*$/, ''));
  return outer && outer !== one ? [one, ...withEnclosing(outer, classes)] : [one];
}

function testMethodsOf(one: ClassFile, classes: Classes): { methods: string[]; areAll: boolean } {
  const lineage = new Set([one]);
  for (const { parents } of lineage) {
    for (const parent of parents.flatMap((name) => classes.get(name) ?? [])) lineage.add(parent);
  }
  const members = [...lineage].flatMap(({ methods }) => methods);
  const tests = members.filter(({ annotations }) =>
    annotations.some((name) => marksTest.test(name)),
  );
  // An override decides, and comes first.
  const methods = [...new Set(tests.map(({ name }) => name))].filter(
    (name) => !isDisabled(tests.find((test) => test.name === name) ?? one),
  );
  const foreign = [
    ...[...lineage].flatMap(({ parents }) => parents.filter((name) => !classes.has(name))),
    ...members.flatMap(({ annotations }) => annotations),
    // Frameworks annotate classes in many ways. Only these bring tests of their own.
    ...[...lineage].flatMap(({ annotations }) =>
      annotations.filter((name) => /^org\.(?:junit|testng)\./.test(name)),
    ),
  ];
  return { methods, areAll: foreign.every((name) => isKnown.test(name)) };
}
