// Fakes for tests.
export { FakePower } from './fake-power.js';
export { FakeUnits } from './fake-units.js';
export { managerContractTests } from './manager-contract.js';
export type { ManagerContractTest } from './manager-contract.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `managerContractTests`. */
  managerContractTests as managerRules,
  /** @deprecated Use `ManagerContractTest`. */
  type ManagerContractTest as ManagerRule,
} from './manager-contract.js';
