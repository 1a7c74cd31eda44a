// Exports for Corral's other packages. They may change in any release.
export { addPlanSecrets } from './explain/secrets.js';
