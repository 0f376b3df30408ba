// Logging in: the page then has the rights of this user.
import { Component, h } from "preact";
import { askJson, useToken } from "../parts/server";
import type { Login } from "./api";
import { Card } from "./card";
import { focusFirst, typed } from "./field";

interface State {
  user: string;
  password: string;
  error: string;
  busy: boolean;
}

export class LoginView extends Component<{}, State> {
  state: State = { user: "", password: "", error: "", busy: false };

  componentDidMount(): void {
    focusFirst(this.base);
  }

  private send = async (event: Event): Promise<void> => {
    event.preventDefault();
    const { user, password } = this.state;
    this.setState({ busy: true, error: "" });
    try {
      useToken((await askJson<Login>("/v1/login", { user, password })).token);
      history.back();
    } catch (error) {
      this.setState({ busy: false, password: "", error: (error as Error).message });
    }
  };

  render(_: {}, { user, password, error, busy }: State): JSX.Element {
    return <div class="grid"><Card title="Log in" wide={5}>
      <form class="change" onSubmit={this.send}>
        <label>User<input class="field" name="user" autocomplete="username" data-first required value={user}
          onInput={typed((user) => this.setState({ user }))} /></label>
        <label>Password<input class="field" name="password" type="password" autocomplete="current-password"
          value={password} onInput={typed((password) => this.setState({ password }))} /></label>
        {error && <p class="notice" role="alert">{error}</p>}
        <p class="buttons"><button class="btn main" disabled={busy}>Log in</button></p>
      </form>
      <p class="small soft">The console uses this user's permissions until you close it. A name that is not a configured
        user logs in as a digest identity, as with <code>addauth digest</code>.</p>
    </Card></div>;
  }
}

export async function logOut(): Promise<void> {
  await askJson("/v1/logout", {}).catch(() => null);
  useToken("");
}
