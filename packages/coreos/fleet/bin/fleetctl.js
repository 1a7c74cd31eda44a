#!/usr/bin/env node
require('../../../../dist/programs/fleetctl/start.cjs');
