using Akka.Actor;
using KvStore.Data;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Transport;

namespace KvStore.Node.Embedding;

/// <summary>Applies <see cref="SettingNames"/> to the exceptions of a failed start.</summary>
internal static class HostedStartErrors
{
    /// <summary>
    /// Returns an exception that names the host's options, or null if this one needs no change. The type stays the same, because
    /// applications catch it.
    /// </summary>
    public static Exception? Reword(ActorSystem system, Exception problem)
    {
        if (problem is StoreLockedException locked)
            return new StoreLockedException(locked, Named("Give each instance its own kv-store.storage.directory."));
        var message = Named(problem.Message);
        if (message == problem.Message) return null;
        return problem switch
        {
            SettingsException settings => new SettingsException([.. settings.Mistakes.Select(Named)]),
            DataSetException => new DataSetException(message),
            _ when problem.GetType() == typeof(IOException) => new IOException(message, problem.InnerException),
            _ => null,
        };

        string Named(string text) => SettingNames.Reword(system, text);
    }
}
