// Fakes for tests.
export { FakePower } from './fake-power.js';
export { FakeUnits } from './fake-units.js';
export { managerContractTests } from './manager-contract.js';
export type { ManagerContractTest } from './manager-contract.js';
