// The pages about accounts: the build bundles this module and its imports as /assets/account.js.
// Their listeners run in this order.
import "./account.js";
import "./arrival.js";
import "./setup_settings.js";
import "./times.js";
