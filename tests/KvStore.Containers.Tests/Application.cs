namespace KvStore.Containers;

/// <summary>KvStore.ContainerLoad, running in a pod in another namespace than the nodes.</summary>
internal sealed class Application(Terminal terminal, Namespaces namespaces)
{
    private const string Program = "dotnet /load/KvStore.ContainerLoad.dll";

    private string Kubectl => $"kubectl --namespace {namespaces.OfApplication}";

    /// <summary>Starts writing to the release kvstore.</summary>
    public async Task Start()
    {
        await terminal.Write("application.yaml", $$"""
            apiVersion: v1
            kind: Pod
            metadata: { name: load }
            spec:
              restartPolicy: Never
              terminationGracePeriodSeconds: 1
              securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
              containers:
                - name: load
                  image: {{await Images.Load}}:{{Programs.Version}}
                  securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
                  command: [sleep, infinity]
            """);
        await terminal.Run($"{Kubectl} apply -f application.yaml && {Kubectl} wait --for=condition=Ready --timeout=5m pod/load");
        var arguments = await Connect("kvstore");
        await terminal.Run($"{Kubectl} exec load -- sh -c 'setsid -f {Program} write {arguments} > /tmp/writes 2> /tmp/errors'");
    }

    /// <summary>Waits until each of the clients has had further writes acknowledged.</summary>
    public async Task MakesProgress(params string[] clients)
    {
        foreach (var client in clients)
        {
            var count = $"{Kubectl} exec load -- sh -c 'grep ^{client}: /tmp/writes | wc -l'";
            var before = Parse(await terminal.Run(count));
            await terminal.Until(count, now => Parse(now) >= before + 20);
        }

        static int Parse(string number) => int.Parse(number, System.Globalization.CultureInfo.InvariantCulture);
    }

    /// <summary>Ends the writes, and records the failed ones in the transcript.</summary>
    public async Task Stop()
    {
        await terminal.Run($"{Kubectl} exec load -- touch /tmp/stop");
        await terminal.UntilPrints($"{Kubectl} exec load -- tail -n 1 /tmp/errors", "stopped");
        await terminal.Run($"{Kubectl} exec load -- sh -c 'wc -l /tmp/writes; cat /tmp/errors'");
    }

    /// <summary>Asserts that a release has every write that has been acknowledged so far.</summary>
    public async Task FindsAllWrites(string release = "kvstore")
    {
        var arguments = await Connect(release);
        var report = await terminal.Run($"{Kubectl} exec load -- {Program} verify {arguments} /tmp/writes");
        Assert.Matches("^[1-9][0-9]* keys read, 0 wrong$", report);
    }

    /// <summary>Copies a release's credentials into the pod, and returns the program's arguments for it.</summary>
    private async Task<string> Connect(string release)
    {
        await terminal.Run($"""
            kubectl exec {release}-0 -- cat /tls/ca.pem | {CopyTo($"/tmp/{release}.pem")}
            kubectl exec {release}-0 -- printenv KV_PASSWORD | {CopyTo($"/tmp/{release}.pw")}
            """);
        return $"{release}-clients.{namespaces.OfNodes}.svc /tmp/{release}.pem /tmp/{release}.pw";

        // The running writer must never read half a file.
        string CopyTo(string file) => $"{Kubectl} exec -i load -- sh -c 'cat > /tmp/new && mv /tmp/new {file}'";
    }
}
