// The entry point that the bin script loads. It checks the Node version first, because an old Node
// may fail to parse the program.
import { requireNode } from '@corral/kit/needed-node';

requireNode();
void import('./main.js');
