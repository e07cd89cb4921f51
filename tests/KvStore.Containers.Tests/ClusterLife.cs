namespace KvStore.Containers;

/// <summary>The steps in the life of one cluster, under load. After each, it must have every acknowledged write.</summary>
internal sealed class ClusterLife(Terminal terminal, Namespaces namespaces, Application application, ManualPage manual)
{
    /// <summary>Lets five pods fit on a machine with two cores.</summary>
    private const string SmallRequest = "resources: { requests: { cpu: 100m } }";

    private SortedDictionary<string, Member> _members = [];

    public async Task InstallPreviousRelease()
    {
        await terminal.Write("values.yaml", $"replicas: 3\n{SmallRequest}\n");
        await terminal.Run($"""
            mkdir previous
            git -C '{Programs.Root}' archive {Images.PreviousRelease} docker/chart | tar -x -C previous
            helm install kvstore previous/docker/chart --values values.yaml --wait --timeout 15m \
              --set image.repository={await Images.Previous},image.tag={Programs.Version}
            """);
        await application.Start();

        _members = await Settle(nodes: 3);
        await AllPodsRun(Images.PreviousVersion);
    }

    public async Task UpgradeToThisRelease()
    {
        await Upgrade();

        Assert.Equal(_members, await Settle(nodes: 3));
        await AllPodsRun(Programs.Version);
        await terminal.UntilPrints("kubectl exec kvstore-0 -- kv upgrade --check --this-node", "way back: closed");
    }

    public async Task StartBackup()
    {
        await namespaces.CreateBackupClaim();
        await terminal.Run("echo 'backup: { destination: /backups/1, claim: backups }' >> values.yaml");
        await Upgrade();
    }

    /// <summary>A rolling update ignores the drained pod, so only the next node's own wait keeps the quorum.</summary>
    public async Task RestartDuringDrain()
    {
        var machines = await terminal.Run("kubectl get nodes --field-selector spec.unschedulable=false --output name | xargs");
        await terminal.Run($"kubectl cordon {machines}");
        try
        {
            await terminal.Run("""
                kubectl label pod kvstore-0 drained=$NS
                machine=$(kubectl get pod kvstore-0 --output jsonpath={.spec.nodeName})
                kubectl drain $machine --pod-selector drained=$NS --delete-emptydir-data
                kubectl rollout restart statefulset/kvstore
                """);
            await terminal.UntilPrints("kubectl logs kvstore-2", "keeps running for now, because kvstore-0 is unreachable");
            await application.MakesProgress("redis", "dotnet");
        }
        finally
        {
            await terminal.Run($"kubectl uncordon {machines}");
        }
        Assert.Equal(_members, await Settle(nodes: 3));
    }

    public async Task Grow()
    {
        const string pods = "kubectl get pod kvstore-0 kvstore-1 kvstore-2 --output jsonpath='{.items[*].metadata.uid}'";
        var before = await terminal.Run(pods);

        await terminal.Run("sed -i 's/^replicas: 3/replicas: 5/' values.yaml");
        await Upgrade();

        _members = await Settle(nodes: 5);
        Assert.Equal(before, await terminal.Run(pods));
    }

    public async Task WipeVolume()
    {
        var wiped = _members["kvstore-1"];

        await terminal.Run(manual.Block("kubectl delete pvc data-kvstore-1"));

        await terminal.Run("kubectl wait --for=create --timeout=5m pod/kvstore-1");
        _members = await Settle(nodes: 5);
        Assert.NotEqual(wiped, _members["kvstore-1"]);
    }

    public async Task Shrink()
    {
        await ScaleDown();

        // The node of a kept volume has left, and must not stay out for remove-after.
        await terminal.Run("kubectl scale statefulset/kvstore --replicas=4");
        Assert.NotEqual(_members["kvstore-3"], (await Settle(nodes: 4))["kvstore-3"]);
        await ScaleDown();
    }

    public async Task RestoreIntoNewRelease()
    {
        await application.Stop();
        // The backup follows the writes with a delay, so a restore of a later key shows that it has caught up.
        await terminal.Run("kubectl exec kvstore-0 -- kv put last written");
        await terminal.UntilPrints(
            "kubectl exec deployment/kvstore-backup -- kv restore /backups/1 --bucket default --key last --as copy --yes "
            + "&& kubectl exec kvstore-0 -- kv get last --bucket copy",
            "written");
        await terminal.Run("helm uninstall kvstore && kubectl wait --for=delete pod --selector app=kvstore --timeout=10m");

        var values = manual.Block("restore: { from:")
            .Replace("s3://my-bucket/kvstore-new", "/backups/2", StringComparison.Ordinal)
            .Replace("s3://my-bucket/kvstore", "/backups/1", StringComparison.Ordinal)
            .Replace("envSecret: kvstore-backup", "claim: backups", StringComparison.Ordinal);
        // Every cluster has the host name label, so it stands in for a zone.
        const string zones = "zones: { enabled: true, label: kubernetes.io/hostname }";
        await terminal.Write("restore.yaml", $"{values}{zones}\n{SmallRequest}");
        await terminal.Run(manual.Block("--values restore.yaml"));

        foreach (var (pod, member) in await namespaces.UntilSafe(nodes: 3, "kvstore-new"))
            Assert.Equal(await terminal.Run($"kubectl get pod {pod} --output jsonpath={{.spec.nodeName}}"), member.Rack);
        await application.FindsAllWrites("kvstore-new");
    }

    /// <summary>A repeated restore would fill the emptied bucket again.</summary>
    public async Task RollBackWithoutRestoring()
    {
        await terminal.Run("""
            kubectl delete job kvstore-new-restore
            kubectl exec kvstore-new-0 -- kv bucket empty default --yes
            helm upgrade kvstore-new $CHART --values restore.yaml --wait
            helm rollback kvstore-new 1 --wait
            """);

        Assert.Empty(await terminal.Run("kubectl get jobs --output name"));
    }

    private Task<string> Upgrade() => terminal.Run(manual.Block("helm upgrade kvstore"));

    private async Task AllPodsRun(string release)
    {
        foreach (var pod in _members.Keys)
            Assert.Contains($"KvStore {release}", await terminal.Run($"kubectl logs {pod}"), StringComparison.Ordinal);
    }

    /// <summary>The members are read as soon as the pods are gone, when only a handover can have removed them.</summary>
    private async Task ScaleDown()
    {
        await terminal.Run("kubectl scale statefulset/kvstore --replicas=3");
        await terminal.Until("kubectl get pods --selector app=kvstore --output name", pods => pods.Split('\n').Length == 3);
        Assert.Equal(_members.Take(3), await namespaces.Members());
        await Settle(nodes: 3);
    }

    private async Task<SortedDictionary<string, Member>> Settle(int nodes)
    {
        var members = await namespaces.UntilSafe(nodes);
        await application.MakesProgress("redis", "dotnet");
        await application.FindsAllWrites();
        return members;
    }
}
