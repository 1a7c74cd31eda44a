// The rows of the reach matrix that the gate runs.
import { describeRows } from './support/matrix.js';
import { rows } from './support/table.js';

describeRows(rows.filter(({ isInSample }) => isInSample));
