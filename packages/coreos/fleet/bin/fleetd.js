#!/usr/bin/env node
require('../../../../dist/programs/fleetd/start.cjs');
