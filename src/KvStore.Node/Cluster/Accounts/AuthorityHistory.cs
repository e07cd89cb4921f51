using Akka.Event;
using KvStore.Data;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Transport.Tls;

namespace KvStore.Node.Accounts;

/// <summary>
/// Remembers across restarts which authorities of a CA file only completed chains. The file alone cannot tell a root that was
/// left behind without its intermediate authority from one that is meant to sign for the cluster. Thread-safe.
/// </summary>
/// <param name="data">The node's data.</param>
/// <param name="user">Who reads the file. An embedded node may have one for remoting and another for its ports.</param>
/// <param name="log">Gets the failures of the disk, despite which a node must start.</param>
internal sealed class AuthorityHistory(DataSet data, CaFileUser user, ILoggingAdapter log)
{
    /// <summary>Checks and records the files with which the node starts.</summary>
    /// <exception cref="SettingsException">The node would trust a root that it did not trust before.</exception>
    public void Admit(TlsKeys keys)
    {
        if (keys.WhyTooWideAfter(Read()) is { } tooWide) throw new SettingsException([tooWide.TrimEnd('.')]);
        Record(keys);
    }

    public void Record(TlsKeys keys)
    {
        var chainOnly = keys.ChainOnlyAuthorities;
        if (chainOnly.SequenceEqual(Read())) return;
        try
        {
            data.RecordChainOnlyAuthorities(user, chainOnly);
        }
        catch (Exception failure) when (failure is StorageException or ObjectDisposedException)
        {
            log.Warning("The authorities of the CA file were not recorded for the next start: {Cause}", failure.Message);
        }
    }

    private string[] Read()
    {
        try
        {
            return data.ChainOnlyAuthorities(user);
        }
        catch (Exception failure) when (failure is StorageException or ObjectDisposedException)
        {
            log.Warning("The earlier authorities of the CA file cannot be read, and are not compared: {Cause}", failure.Message);
            return [];
        }
    }
}
