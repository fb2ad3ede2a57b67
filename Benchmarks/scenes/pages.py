"""Times pages of the dashboard in Chromium, from the navigation until they show their data."""
import contextlib
import functools
import json
import os
import shutil
import statistics
import urllib.request

from lab import SetUpFailed
from scenes.row import NotMeasured, Pair, Row, Scene
from scenes.stage import Stage
from system import Service, within

DRIVER, ROUNDS = "http://127.0.0.1:9515", 3
STOPWATCH = """
new MutationObserver((_, observer) => {
  const text = document.getElementById("main")?.innerText ?? "";
  if (!text.includes(localStorage.getItem("expected")) || /Loading|Reading the change log/.test(text)) return;
  observer.disconnect();
  requestAnimationFrame(() => setTimeout(() => { window.shown = performance.now(); }));
}).observe(document, { childList: true, subtree: true, characterData: true });
"""


class Browser:
    def __init__(self, stage: Stage) -> None:
        if not shutil.which("chromedriver"):
            raise NotMeasured("chromedriver is not installed")
        self.stage, self.session = stage, ""
        Service(["chromedriver", "--port=9515"], f"{stage.directory}/browser.log",
                {"PATH": os.environ["PATH"], "HOME": stage.directory, "TMPDIR": stage.directory})

        def is_ready() -> bool:
            with contextlib.suppress(OSError):
                return self.call("/status")["ready"]
        stage.wait("chromedriver", is_ready)
        arguments = ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
                     "--disable-background-networking", "--disable-component-update", "--window-size=1440,900"]
        self.session = "/session/" + self.call("/session", capabilities={"alwaysMatch": {
            "acceptInsecureCerts": True, "goog:chromeOptions": {"args": arguments}}})["sessionId"]
        self.call("/goog/cdp/execute", cmd="Page.addScriptToEvaluateOnNewDocument", params={"source": STOPWATCH})
        self.call("/url", url=f"{stage.api}/ui/#" + stage.read("lodestone ui --print").strip().split("#")[1])
        stage.wait("the login", lambda: self.run("return document.body.classList.contains('open')"))
        self.leave()
        stage.settle()

    def call(self, path: str, **body: object) -> object:
        request = urllib.request.Request(DRIVER + self.session + path, json.dumps(body).encode() if body else None)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
            return json.load(answer)["value"]

    def run(self, script: str, *arguments: str) -> object:
        return self.call("/execute/sync", script=script, args=arguments)

    def time(self, address: str, expected: str) -> float:
        """Loads the dashboard at an address, and leaves it afterwards, so that it costs later rows nothing."""
        self.run("localStorage.setItem('expected', arguments[0])", expected)
        self.call("/url", url=f"{self.stage.api}/ui/#{address}")
        try:
            if shown := within(30, lambda: self.run("return window.shown"), 0.05):
                return shown / 1000
            raise SetUpFailed(f'{address} lacks "{expected}": {self.run("return document.body.innerText")[:600]!r}')
        finally:
            self.leave()

    def leave(self) -> None:
        self.call("/url", url=f"{self.stage.api}/livez")

    def median(self, address: str, expected: str) -> float:
        return statistics.median(self.time(address, expected) for _ in range(ROUNDS))

    @functools.cached_property
    def frame(self) -> float:
        return self.median("/none", "This page does not exist")


browser_of = functools.cache(Browser)


def add_page(scene: Scene, name: str, address: str, expected: str) -> None:
    """Adds a row for a page, which is complete when it shows a text; see Stage.fill."""
    def measure(stage: Stage) -> Pair:
        place, text, browser = stage.fill(address), stage.fill(expected), browser_of(stage)
        stage.begin()
        return Pair(baseline=browser.frame, ours=browser.median(place, text))
    scene.rows.append(Row(f"dashboard: {name}", "a page without data", measure, page=address.split("?")[0]))
