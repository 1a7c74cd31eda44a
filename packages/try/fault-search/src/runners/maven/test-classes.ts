// Finds the test classes that Surefire would run, and their test methods, from the compiled classes alone.
import type { Execution } from './build.js';
import type { ClassFile, Classes, Member } from './class-file.js';
import { selectTests } from './patterns.js';

type TestClass = {
  readonly name: string;
  /** The names of the test methods. Undefined if they can only be found by running the class. */
  readonly methods: readonly string[] | undefined;
  readonly selector: string;
};

const testAnnotation =
  /^org\.junit\.(?:.*\.)?(?:Test|ParameterizedTest|RepeatedTest|TestFactory|TestTemplate)$/;
const disablingAnnotation = /^org\.junit\.(?:Ignore|jupiter\.api\.Disabled)$/;
const nestedAnnotation = 'org.junit.jupiter.api.Nested';
/**
 * Matches the annotations and superclasses that Corral understands. A class that uses any others may have tests
 * that are not visible in its class file.
 */
const knownName = /^(?:java|kotlin|org\.junit(?!\.runner\.RunWith|\.platform\.suite))\./;

export function findTestClasses(execution: Execution, classes: Classes): TestClass[] {
  return [...classes.values()].flatMap((classFile) => {
    const enclosing = listEnclosingClasses(classFile, classes);
    const outermost = enclosing.at(-1) ?? classFile;
    const selection = selectTests(execution, classFile.name, outermost.name);
    if (outermost.isAbstract || enclosing.some(isDisabled) || !selection.hasClass()) return [];
    const { methods, isComplete } = findTestMethods(classFile, classes);
    // Only Surefire can evaluate group filters, such as JUnit tags. If the build has such filters, the class must
    // be run to find out which of its tests are selected.
    const needsRun = !isComplete || (execution.hasGroups && methods.length > 0);
    const selected = needsRun ? undefined : methods.filter((method) => selection.hasMethod(method));
    return [{ name: classFile.name, methods: selected, selector: selection.selector }];
  });
}

const isDisabled = ({ annotations }: Member): boolean =>
  annotations.some((name) => disablingAnnotation.test(name));

/**
 * Returns the class itself. For a @Nested class, it also returns the enclosing classes, because JUnit runs a nested
 * class as part of them.
 */
function listEnclosingClasses(classFile: ClassFile, classes: Classes): ClassFile[] {
  const outer =
    classFile.annotations.includes(nestedAnnotation) &&
    classes.get(classFile.name.replace(/\$[^$]*$/, ''));
  return outer && outer !== classFile
    ? [classFile, ...listEnclosingClasses(outer, classes)]
    : [classFile];
}

function findTestMethods(
  classFile: ClassFile,
  classes: Classes,
): { methods: string[]; isComplete: boolean } {
  const lineage = new Set([classFile]);
  for (const { parents } of lineage) {
    for (const parent of parents.flatMap((name) => classes.get(name) ?? [])) lineage.add(parent);
  }
  const members = [...lineage].flatMap(({ methods }) => methods);
  const tests = members.filter(({ annotations }) =>
    annotations.some((name) => testAnnotation.test(name)),
  );
  // Drop disabled methods. For an overridden method, only the annotations of the override count. `find` returns the
  // override, because it comes first in `tests`.
  const methods = [...new Set(tests.map(({ name }) => name))].filter(
    (name) => !isDisabled(tests.find((test) => test.name === name) ?? classFile),
  );
  const externalNames = [
    ...[...lineage].flatMap(({ parents }) => parents.filter((name) => !classes.has(name))),
    ...members.flatMap(({ annotations }) => annotations),
    // Check class-level annotations only if they come from JUnit or TestNG. Annotations from other frameworks
    // cannot add tests.
    ...[...lineage].flatMap(({ annotations }) =>
      annotations.filter((name) => /^org\.(?:junit|testng)\./.test(name)),
    ),
  ];
  return { methods, isComplete: externalNames.every((name) => knownName.test(name)) };
}
