// Says which tier each test file belongs to. The suffix of a file names its tier, as in `dev.gate.test.ts`.
// A file without such a suffix gets the tier of its directory.

export const unitTestDirs = '{packages/*/test,packages/*/*/test,bench/test,tools}';
const withoutSuffix = '**/!(*.quick|*.gate|*.slow|*.nightly).test.ts';
const gateDirs = `{e2e/tests/failover,examples/app}/${withoutSuffix}`;

/** No file matches two tiers, so excluding one tier leaves the others whole. */
export const tierGlobs = {
  quick: ['e2e/tests/**/*.quick.test.ts', `${unitTestDirs}/${withoutSuffix}`],
  gate: ['**/*.gate.test.ts', gateDirs],
  slow: [
    '**/*.slow.test.ts',
    `e2e/tests/!(engines|failover|faults)/${withoutSuffix}`,
    `examples/!(app|nats|patroni|shop)/${withoutSuffix}`,
  ],
  nightly: ['**/*.nightly.test.ts', `examples/{nats,patroni,shop}/${withoutSuffix}`],
};
const onlyInMatrix = `e2e/tests/faults/${withoutSuffix}`;
/** .ci/run runs these tests through tools/host/other-engine.sh. */
const onlyOnOtherEngines = 'e2e/tests/engines/**';
const outsideTiers = [onlyInMatrix, onlyOnOtherEngines];
const outsideE2e = '{packages,bench,tools,examples}/**';

/**
 * Returns the globs of the test files that `selection` leaves out.
 *
 * @param {string} selection tiers separated by commas, `all` for every tier, `e2e` for the end-to-end
 * tests of every tier, `unit` for the quick tier and the unit tests of the gate, `matrix` for the fault matrix, or
 * `engines` for the tests of other container engines
 * @returns {string[]}
 */
export function listUnselectedGlobs(selection) {
  if (selection === 'all') return outsideTiers;
  if (selection === 'unit')
    return [...listUnselectedGlobs('quick,gate'), '**/!(*.unit).gate.test.ts', gateDirs];
  if (selection === 'e2e') return [...outsideTiers, outsideE2e];
  if (selection === 'matrix') return [outsideE2e, 'e2e/tests/!(faults)/**'];
  if (selection === 'engines') return [outsideE2e, 'e2e/tests/!(engines)/**'];
  const tiers = selection.split(',');
  if (!tiers.every((tier) => Object.hasOwn(tierGlobs, tier))) {
    throw new Error(
      `unknown selection of tests "${selection}": use all, e2e, unit, matrix, engines, or some of ${Object.keys(tierGlobs).join(',')}`,
    );
  }
  const unselected = Object.entries(tierGlobs).filter(([tier]) => !tiers.includes(tier));
  return [...outsideTiers, ...unselected.flatMap(([, globs]) => globs)];
}
