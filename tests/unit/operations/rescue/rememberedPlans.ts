/** Modules for `jest.mock` that plan each site and compare each app only once. That would be a third of a simulated restore. */
import type * as Site from "../../../../site";
import type * as DeclaredWork from "../../../../stack/declaredWork";
import type * as Location from "../../../../stack/location";
import { identify, remember } from "../../../support/remember";

export function rememberPlans(): typeof Site {
    const actual = jest.requireActual<typeof Site>("../../../../site");
    return {
        ...actual,
        placeSite: remember(actual.placeSite, (site, ...rest) => [identify(site), ...rest]),
        planSiteWork: remember(actual.planSiteWork, (site, _plan, _root, _values, state) => [
            identify(site),
            state?.resources(),
        ]),
    };
}

export function rememberDifferences(): typeof DeclaredWork {
    const actual = jest.requireActual<typeof DeclaredWork>("../../../../stack/declaredWork");
    return { ...actual, findDifferences: remember(actual.findDifferences) };
}

export function rememberLocations(): typeof Location {
    const actual = jest.requireActual<typeof Location>("../../../../stack/location");
    return {
        ...actual,
        requirePlan: remember(actual.requirePlan, ({ file }) => file),
        loadSite: remember(actual.loadSite, ({ file }) => file),
    };
}
