// Fakes for tests.
export { FakeUnits } from './fake-units.js';
export { managerContractTests } from './manager-contract.js';
