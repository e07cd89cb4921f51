namespace KvStore.Core.Calls;

/// <summary>Times the evaluations of a costly command, and makes it yield when its node has too much of such work.</summary>
internal interface IMetered
{
    /// <summary>Returns false if the command must end as not done. Otherwise <see cref="End"/> must follow.</summary>
    bool TryBegin();

    void End();
}
