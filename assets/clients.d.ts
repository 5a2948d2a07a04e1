// Types of the global variables that the stock clients define. Only the type check reads this file.
import type * as LiveViewClient from "phoenix_live_view";
import type * as PhoenixClient from "phoenix";

declare global {
    const LiveView: typeof LiveViewClient;
    const Phoenix: typeof PhoenixClient;
}

declare module "phoenix_live_view" {
    interface LiveSocket {
        reloadWithJitter(view: object, log?: () => void): void;
    }
}

declare module "phoenix" {
    interface Push {
        channel: { pushBuffer: Push[] }; // the buffer is sent after the next join
        receivedResp: object | null;
        cancelTimeout(): void;
    }
    interface Socket {
        endPoint: string; // read at each attempt to connect
        conn: WebSocket | null;
        closeWasClean: boolean;
        decode: (data: string | ArrayBuffer, deliver: (message: object) => void) => void;
        heartbeatIntervalMs: number; // read at each heartbeat
        pendingHeartbeatRef: string | null;
        resetHeartbeat(): void;
    }
}
