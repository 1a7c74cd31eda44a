#!/usr/bin/env node
require('../../../dist/programs/corral/start.cjs');
