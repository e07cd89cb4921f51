namespace KvStore.Containers;

/// <summary>Follows docs/operations/kubernetes.md on a real cluster.</summary>
public sealed class KubernetesSpec
{
    private static readonly ManualPage Manual = ManualPage.Named("kubernetes.md");

    [Fact]
    public async Task An_installation_without_values_is_secure_and_keeps_its_Secrets_and_its_data()
    {
        using var terminal = new Terminal("install");
        await using var namespaces = new Namespaces(terminal);
        await namespaces.Create();
        await namespaces.EnforceRestricted();

        await terminal.Run(Manual.Block("helm install kvstore $CHART --wait"));
        var members = await namespaces.UntilSafe(nodes: 3);
        var anonymous = await terminal.Try("kubectl exec kvstore-0 -- env -u KV_PASSWORD kv status");
        Assert.NotEqual(0, anonymous.ExitCode);
        Assert.Contains("KV_PASSWORD", anonymous.Errors + anonymous.Output, StringComparison.Ordinal);
        var application = new Application(terminal, namespaces);
        await application.Start();
        await application.MakesProgress("redis", "dotnet");

        const string secrets =
            "kubectl get secret kvstore kvstore-tls kvstore-ca --output jsonpath='{.items[*].data}' | sha256sum";
        var generated = await terminal.Run(secrets);
        await terminal.Run("helm upgrade kvstore $CHART --set service.dynamodb=true --wait --timeout 15m");
        Assert.Equal(generated, await terminal.Run(secrets));

        var tooFew = await terminal.Try("helm upgrade kvstore $CHART --set replicas=2");
        Assert.Contains("cannot shrink to 2", tooFew.Errors, StringComparison.Ordinal);

        await terminal.Run("helm uninstall kvstore && kubectl wait --for=delete pod --selector app=kvstore --timeout=10m");
        var smaller = await terminal.Try("helm install kvstore $CHART --set replicas=2");
        Assert.Contains("data-kvstore-2 exists", smaller.Errors, StringComparison.Ordinal);
        await terminal.Run("helm install kvstore $CHART --wait --timeout 15m");
        Assert.Equal(generated, await terminal.Run(secrets));
        Assert.Equal(members, await namespaces.UntilSafe(nodes: 3));
        await application.MakesProgress("redis", "dotnet");
        await application.Stop();
        await application.FindsAllWrites();
    }

    [Fact]
    public async Task The_backup_works_with_client_certificates_and_without_the_default_account()
    {
        using var terminal = new Terminal("accounts");
        await using var namespaces = new Namespaces(terminal);
        await namespaces.Create();
        await namespaces.CreateBackupClaim();

        await terminal.Run("""
            helm install kvstore $CHART --set replicas=1,tls.requireClientCertificates=true --wait --timeout 15m
            echo 'correct horse' | kubectl exec -i kvstore-0 -- kv account create ops --role admin --password-stdin
            kubectl exec kvstore-0 -- env KV_USER=ops KV_PASSWORD='correct horse' kv account disable default
            kubectl create secret generic ops --from-literal=password='correct horse'
            helm upgrade kvstore $CHART --reuse-values --wait \
              --set backup.destination=/backups/1,backup.claim=backups,backup.user=ops,backup.passwordSecret=ops
            """);

        await terminal.UntilPrints("kubectl logs deployment/kvstore-backup", "can be restored");
    }

    [Fact]
    public async Task The_plain_manifest_starts_a_cluster()
    {
        using var terminal = new Terminal("manifest");
        await using var namespaces = new Namespaces(terminal);
        await namespaces.Create();
        await namespaces.EnforceRestricted();
        var manifest = $"{Programs.Root}/docs/operations/kubernetes/kvstore.yaml";

        await terminal.Run($"sed 's#image: kvstore:#image: {await Images.Current}:#' '{manifest}' > kvstore.yaml");
        await terminal.Run(Manual.Block("kubectl apply -f kvstore.yaml"));

        await namespaces.UntilSafe(nodes: 3);
        await terminal.Run("kubectl exec kvstore-0 -- kv put fruit apple");
        Assert.Equal("apple", await terminal.Run("kubectl exec kvstore-2 -- kv get fruit"));
        var log = await terminal.Run("kubectl logs kvstore-0");
        Assert.DoesNotContain("cannot read its StatefulSet", log, StringComparison.Ordinal);

        await terminal.Run(Manual.Block("kubectl replace -f -"));
        for (var pod = 0; pod < 3; pod++) await terminal.UntilPrints($"kubectl logs kvstore-{pod}", "reloaded");

        // Without its rights, a node cannot tell what the deletion means, and waits until it is interrupted.
        await terminal.Run("kubectl delete rolebinding kvstore && kubectl delete pod kvstore-0 --wait=false");
        await terminal.UntilPrints("kubectl logs kvstore-0", "cannot tell a restart from scaling down");
        await terminal.Try("kubectl exec kvstore-0 -- sh -c 'kill -INT 1'");
        await terminal.UntilPrints("kubectl logs kvstore-0", ", start 2");

        // Deleting the namespace deletes all pods at once, and none returns.
        await terminal.Run("kubectl apply -f kvstore.yaml && kubectl delete namespace $NS");
    }

    [Fact]
    public async Task A_cluster_of_the_previous_release_loses_nothing_in_its_life_under_Helm()
    {
        using var terminal = new Terminal("life");
        await using var namespaces = new Namespaces(terminal);
        await namespaces.Create();
        var application = new Application(terminal, namespaces);
        var life = new ClusterLife(terminal, namespaces, application, Manual);

        await namespaces.EnforceRestricted();
        await life.InstallPreviousRelease();
        await life.UpgradeToThisRelease();
        await life.StartBackup();
        await life.RestartDuringDrain();
        await life.Grow();
        await life.WipeVolume();
        await life.Shrink();
        await life.RestoreIntoNewRelease();
        await life.RollBackWithoutRestoring();
    }
}
